// SPDX-License-Identifier: Apache-2.0
//
// FaultInjector lets the faults of a schedule strike at their moments, and heals them when their time is over. A fault
// that never strikes has no influence on the run.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "platform/simulator_engine/run/cluster.h"
#include "platform/simulator_engine/servers/databases.h"

namespace skerry::platform::simulator {

class FaultInjector {
 public:
  FaultInjector(Stage& stage, Cluster& cluster, Broker& broker, Databases& databases, std::vector<Fault> faults);

  /// `user` is the one in whose trace it happens, or -1.
  void note(const Moment& moment, int user);
  /// The moments that follow in the trace count as new ones.
  void note_trouble(const telemetry::TraceId& trace, const std::string& state) { troubles_[trace.to_hex()] = state; }
  /// Lets the faults strike whose time has come. Call it often.
  void tick();
  /// When the last fault that has struck, or that waits for a time, is over.
  Instant calm_at() const;
  /// How much longer a correct system may need to settle because of the faults.
  Millis allowance() const { return allowance_; }
  /// No further fault strikes, and all clocks are right again.
  void stop();

 private:
  void strike(const Fault& fault, Node& node, const Moment* moment);
  /// Returns what happened, or empty if the fault does not apply to the node.
  std::string apply(const Fault& fault, Node& node);
  /// The same for a fault that the code which passes the moment carries out.
  static std::string hand_over(const Fault& fault, std::optional<Fault>* taken);
  void note_first(const Moment& moment, const std::string& name, std::int64_t count);
  void cut(const Node& from, const Node& to, Millis time);
  void cut_off(Node& node, Millis time, bool completely);
  /// Returns the limit that it has drawn.
  std::size_t limit_descriptors(const Machine& machine, Millis time);
  /// Calls `heal` after `time`, unless another fault with the same key lasts longer.
  void heal_later(const std::string& key, Millis time, std::function<void()> heal);

  Stage& stage_;
  Cluster& cluster_;
  Broker& broker_;
  Databases& databases_;
  std::vector<Fault> waiting_;
  const bool is_calm_ = waiting_.empty();
  /// By trace.
  std::map<std::string, std::string> troubles_;
  std::set<std::string> passed_;
  std::map<std::string, int> active_;
  Instant calm_at_ = steady_now();
  Millis allowance_{0};
};

}  // namespace skerry::platform::simulator
