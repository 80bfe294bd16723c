// SPDX-License-Identifier: Apache-2.0
//
// Simulation: runs whole systems in one thread, from a seed: several hosts with their programs, disks and workers, a
// network between them, and a time that costs nothing to wait for. The one thing to know: all that is left to chance in
// reality (who runs next, how long a packet takes, what a crash destroys) is drawn from the seed, so that a failure
// comes again with its seed.
//
//   sim::Simulation simulation({.seed = seed});
//   sim::Host& server = simulation.add_host("server", serve);
//   Result<> outcome = simulation.run([&]() -> Task<> {
//     auto stream = co_await net::connect(net::HostPort{"server", 80});
//     server.crash();
//     ...
//   });
//
// Computing takes no time: it stands still while any task can run, and then goes to the next timer or packet. So after
// `co_await sleep(1ms)` all that could happen without waiting has happened. The code under test has its time from
// steady_now() and system_now(), its randomness from skerry/base/ids.h, its connections from skerry/net, its files from
// a disk::Disk, and no threads but those of blocking(f). Guide: docs/simulation.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/internal/spawn.h"
#include "skerry/sim/host.h"
#include "skerry/sim/internal/timeline.h"
#include "skerry/sim/network.h"

namespace skerry::sim {

struct SimulationOptions {
  std::uint64_t seed = 1;
  NetworkOptions network = {};
  /// Workers of the host on which `run` runs its task.
  unsigned workers = 1;
  /// The simulated time after which `run` gives up.
  std::chrono::hours time_limit{24};
};

/// One at a time on a thread: meanwhile that thread has its time and its random numbers from the simulation, outside of
/// tasks too.
class Simulation {
 public:
  /// How much may be done while time stands still: more means that tasks wake each other for ever.
  static constexpr std::uint64_t kMaxStepsAtOnce = 5'000'000;

  explicit Simulation(SimulationOptions options = {});
  /// Ends what still runs.
  ~Simulation();
  Simulation(const Simulation&) = delete;
  Simulation& operator=(const Simulation&) = delete;

  /// Adds a host and switches it on. The name is also its name in the network.
  Host& add_host(std::string name, Host::Program program, HostOptions options = {});
  /// The host on which `run` runs its task; its name is "test".
  Host& test_host() { return *hosts_.front(); }
  Network& network() { return network_; }

  /// Calls f, which returns a Task<T>, on the test's host, runs all hosts until that task ends, and then ends them.
  /// Rethrows a panic of the task. Fails with DEADLINE_EXCEEDED when the task has not ended within the time limit, and
  /// with ABORTED when no task can go on any more or tasks keep each other busy while time stands still; the message
  /// names the tasks and what they wait for. To be called once.
  template <class F>
  auto run(F f) -> Result<skerry::internal::TaskValue<F>> {
    using T = skerry::internal::TaskValue<F>;
    std::optional<skerry::internal::SpawnEnd<T>> end;
    Result<> ran = run_test([&](Worker& worker) {
      skerry::internal::spawn_on(
          worker, nullptr, "test",
          [&](skerry::internal::SpawnEnd<T> ended) {
            end.emplace(std::move(ended));
            test_ended_ = true;
          },
          std::move(f));
    });
    if (end->panic) std::rethrow_exception(end->panic);
    if (!ran) return fail(std::move(ran));
    return std::move(*end->result);
  }

  /// A hash of all that has happened: the same for each run of one program with one seed.
  std::uint64_t trace_hash() const { return timeline_.trace_hash(); }

 private:
  Result<> run_test(const std::function<void(Worker&)>& start);
  Result<> run_until_test_ends();
  /// One step of one host; false when there is none to be done.
  bool step();
  /// False when nothing is going to happen any more.
  bool let_time_pass();
  void end_all();
  std::string describe_tasks();

  const SimulationOptions options_;
  Timeline timeline_;
  Network network_;
  std::vector<std::unique_ptr<Host>> hosts_;
  std::vector<std::size_t> choices_;
  bool test_ended_ = false;
};

}  // namespace skerry::sim
