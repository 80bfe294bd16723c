// SPDX-License-Identifier: Apache-2.0
//
// Host: a machine of a simulation, with a program, a disk, an address and workers of its own. It can lose its power at
// any moment: its tasks stop, and so is what its disk had not synced.
//
//   sim::Host& server = simulation.add_host("server", [](sim::Host& host) -> Task<> {
//     co_await serve(host.disk(), host.address(80));
//   });
//   server.crash();
//   server.start();        // runs the program again, on what is left on the disk
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "skerry/async/task.h"
#include "skerry/base/clock.h"
#include "skerry/disk/memory_disk.h"
#include "skerry/net/address.h"
#include "skerry/sim/internal/host_network.h"
#include "skerry/sim/internal/process.h"

namespace skerry::sim {

class Simulation;

struct HostOptions {
  /// Workers of its runtime. More than one let tasks on different workers overtake each other.
  unsigned workers = 1;
};

class Host {
 public:
  /// What a main() would do. It runs at every start, on the host's first worker, as a task that nobody waits for: an
  /// error is reported on standard error, a panic ends the test's process. The host stays up when it ends.
  using Program = std::function<Task<>(Host&)>;

  /// See Simulation::add_host.
  Host(Timeline& timeline, Network& network, std::string name, Program program, HostOptions options);
  ~Host();
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  const std::string& name() const { return name_; }
  /// For the host itself and for others.
  net::Address address(std::uint16_t port) const;
  /// What the program keeps over a crash. disk().crash_after(n) takes the power away at the n-th change from now on.
  disk::MemoryDisk& disk() { return disk_; }
  bool is_up() const { return process_ != nullptr; }

  /// Switches the host on, if it is not.
  void start();
  /// Takes the power away: the tasks end without an effect on anybody else, the disk loses what was not synced, or a
  /// part of it, and the peers hear nothing. Not to be called by the host's own tasks.
  void crash();
  /// Kills the process: as `crash`, but the disk keeps all that was written, and the peers see their connections break.
  void kill();
  /// Stops all tasks where they are, as a long garbage collection or a suspended machine would, until `resume`.
  void pause() { paused_ = true; }
  void resume() { paused_ = false; }
  /// Makes the host's date go wrong by this much. Timers do not depend on it.
  void set_date_error(std::chrono::milliseconds error) { date_error_ = error; }
  /// Each call of blocking(f), and so each use of the disk, takes a random time of up to this much. At first 1 ms.
  void set_blocking_delay(std::chrono::milliseconds longest) { blocking_delay_ = longest; }

 private:
  friend class Network;
  friend class Simulation;
  std::size_t index() const { return index_; }
  Task<> run_program();
  void end_process(bool told);
  bool is_running() const { return is_up() && !paused_; }
  internal::SimulatedClock clock() const;
  void plan_blocking_calls();

  Timeline& timeline_;
  Network& network_;
  const std::string name_;
  const Program program_;
  const HostOptions options_;
  const std::size_t index_;
  disk::MemoryDisk disk_;
  std::unique_ptr<HostNetwork> sockets_;
  std::shared_ptr<Process> process_;
  bool paused_ = false;
  std::chrono::milliseconds date_error_{0};
  std::chrono::milliseconds blocking_delay_{1};
  /// Blocking calls whose time to run is set.
  std::size_t planned_calls_ = 0;
};

}  // namespace skerry::sim
