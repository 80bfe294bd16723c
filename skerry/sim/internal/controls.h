// SPDX-License-Identifier: Apache-2.0
//
// What the simulator of whole systems (platform/simulator_engine) does to a Simulation from outside its tasks.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "skerry/sim/simulation.h"

namespace skerry::sim {

class Controls {
 public:
  static Timeline& timeline(Simulation& simulation) { return simulation.timeline_; }
  /// Runs all hosts, and asks `is_done` before each step. Fails like Simulation::run, but leaves the hosts up.
  static Result<> run_until(Simulation& simulation, const std::function<bool()>& is_done) {
    return simulation.run_until(is_done);
  }
  /// Moves the clock to the next timer or packet, although tasks are ready.
  static void let_time_pass(Simulation& simulation) { simulation.let_time_pass(); }
  /// Precondition: the host is up.
  static Runtime& runtime(Host& host) { return host.process_->runtime(); }
  static bool is_running(const Host& host) { return host.is_running(); }
  static bool is_cut(const Host& from, const Host& to) { return from.network_.is_cut(from.index(), to.index()); }
  /// The host whose task has run since the last call, or null.
  static const Host* take_stepped(Simulation& simulation) { return std::exchange(simulation.stepped_, nullptr); }
  /// The name then resolves to the host, and its clients leave out TLS.
  static void stand_in(const Host& host, std::string name) {
    host.network_.hosts_[host.index()].outside_name = std::move(name);
  }
  static void on_unknown_host(Network& network, std::function<void(const std::string&)> tell) {
    network.on_unknown_host_ = std::move(tell);
  }
  /// A host with this many connections fails to open another, and refuses those that arrive. It outlasts a restart.
  static void limit_streams(const Host& host, std::optional<std::size_t> limit) {
    host.network_.hosts_[host.index()].max_streams = limit;
  }
  /// Removes one cut, and delivers what it held back.
  static void heal(const Host& from, const Host& to);
  /// Ends the host's process as SIGKILL does: none of its tasks or destructors runs again. Its peers notice only if
  /// they are `told`. Returns the process's memory, which must never be destroyed.
  static std::shared_ptr<void> abandon(Host& host, bool told);
};

}  // namespace skerry::sim
