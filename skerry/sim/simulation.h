// SPDX-License-Identifier: Apache-2.0
//
// Simulation runs a whole system deterministically on one thread: several hosts with their programs, disks and workers,
// a network between them, and a virtual clock. Everything that is random in reality (which task runs next, how long a
// packet takes, what a crash destroys) is derived from a seed, so the same seed reproduces a failure.
//
//   sim::Simulation simulation({.seed = seed});
//   sim::Host& server = simulation.add_host("server", serve);
//   Result<> outcome = simulation.run([&]() -> Task<> {
//     auto stream = co_await net::connect(net::HostPort{"server", 80});
//     server.crash();
//   });
//
// Computation takes no simulated time: the clock advances, to the next timer or packet, only when no task can run.
// After `co_await sleep(1ms)`, everything that needs no waiting has therefore happened. The code under test must use
// steady_now() and system_now() for time, skerry/base/ids.h for randomness, skerry/net for connections and a disk::Disk
// for files, and no threads except through blocking(f). Guide: docs/build/simulation.md.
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
  /// The number of workers on the host that executes the task passed to `run`.
  unsigned workers = 1;
  /// The simulated time after which `run` gives up.
  std::chrono::hours time_limit{24};
};

/// Only one may exist per thread. While it does, it supplies that thread's time and random numbers, even outside tasks.
class Simulation {
 public:
  /// The maximum number of steps without the clock advancing. More is treated as a livelock.
  static constexpr std::uint64_t kMaxStepsAtOnce = 5'000'000;

  explicit Simulation(SimulationOptions options = {});
  /// Stops everything that is still running.
  ~Simulation();
  Simulation(const Simulation&) = delete;
  Simulation& operator=(const Simulation&) = delete;

  /// Adds a host and boots it. `name` is also its host name on the network and must be unique.
  Host& add_host(std::string name, Host::Program program, HostOptions options = {});
  /// The host named "test", which executes the task passed to `run`.
  Host& test_host() { return *hosts_.front(); }
  Network& network() { return network_; }

  /// Calls f, which returns a Task<T>, on the test host, runs all hosts until that task ends, and then stops them.
  /// Rethrows the task's panic. Fails with DEADLINE_EXCEEDED at the time limit, and with ABORTED on a deadlock or
  /// livelock; the message lists the tasks and what they are waiting for. May be called only once.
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

  /// A hash of all events so far. It is identical for every run of the same program with the same seed.
  std::uint64_t trace_hash() const { return timeline_.trace_hash(); }

 private:
  friend class Controls;
  Result<> run_test(const std::function<void(Worker&)>& start);
  Result<> run_until(const std::function<bool()>& is_done);
  /// Runs one step of one host. Returns false if none is ready.
  bool step();
  /// Returns false if no future event is scheduled.
  bool let_time_pass();
  void end_all();
  std::string describe_tasks();

  const SimulationOptions options_;
  Timeline timeline_;
  Network network_;
  std::vector<std::unique_ptr<Host>> hosts_;
  std::vector<std::size_t> choices_;
  const Host* stepped_ = nullptr;
  bool test_ended_ = false;
};

}  // namespace skerry::sim
