// SPDX-License-Identifier: Apache-2.0
//
// Host is a simulated machine with its own program, disk, address and workers. It can lose power at any moment: its
// tasks stop, and data that was not synced to its disk may be lost.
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
  /// The number of workers in the host's runtime. Tasks on different workers can overtake each other.
  unsigned workers = 1;
};

class Host {
 public:
  /// The host's main(). It runs at every start as a detached task on the first worker: an error is printed to standard
  /// error, and a panic aborts the test process. The host stays up after the program ends.
  using Program = std::function<Task<>(Host&)>;

  /// See Simulation::add_host.
  Host(Timeline& timeline, Network& network, std::string name, Program program, HostOptions options);
  ~Host();
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  const std::string& name() const { return name_; }
  /// The address of a port on this host, for both listening and connecting.
  net::Address address(std::uint16_t port) const;
  /// Storage that survives a crash. disk().crash_after(n) cuts the power at the n-th change from now.
  disk::MemoryDisk& disk() { return disk_; }
  bool is_up() const { return process_ != nullptr; }

  /// Boots the host, unless it is already up.
  void start();
  /// Cuts the power: tasks end without any external effect, the disk loses some or all unsynced data, and peers are not
  /// notified. Must not be called from the host's own tasks.
  void crash();
  /// Kills the process. Like crash(), but the disk keeps everything written and peers see their connections break.
  void kill();
  /// Freezes all tasks until resume(), like a long garbage collection pause or a suspended machine.
  void pause() { paused_ = true; }
  void resume() { paused_ = false; }
  /// Skews the host's wall clock by this amount. Timers are not affected.
  void set_date_error(std::chrono::milliseconds error) { date_error_ = error; }
  /// Sets the maximum random duration of each blocking(f) call, and therefore of disk access. The default is 1 ms.
  void set_blocking_delay(std::chrono::milliseconds longest) { blocking_delay_ = longest; }

 private:
  friend class Controls;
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
  /// The number of blocking calls that are already scheduled.
  std::size_t planned_calls_ = 0;
};

}  // namespace skerry::sim
