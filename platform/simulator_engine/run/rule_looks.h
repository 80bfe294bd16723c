// SPDX-License-Identifier: Apache-2.0
//
// RuleLooks follows what the rules read and do while they are checked. From that, it tells which of them have to be
// checked again, because they have not met every instance yet, and which lines of the story matter.
#pragma once

#include <map>
#include <set>
#include <string>

#include "platform/simulator_engine/run/cluster.h"

namespace skerry::platform::simulator {

class RuleLooks {
 public:
  /// `name` is that of the rule that is checked from now on, or empty.
  void begin(std::string name) { rule_ = std::move(name); }
  /// Its requests have this trace.
  void follow(const telemetry::TraceId& trace) { trace_ = trace; }
  void note(const Moment& moment);
  void note_request(std::string_view method);
  void note_query(const std::string& service, std::string_view sql);
  const std::string& rule() const { return rule_; }

  /// Forgets which instances have answered.
  void start_over();
  /// Whether each route that the rule has reached has answered it on every instance.
  bool has_met_all(const std::string& rule, Cluster& cluster) const;
  /// A rule that has changed something, and so may not hold a second time. Empty if there is none.
  std::string acting_rule() const;
  /// See Outcome::subjects.
  std::set<std::string> subjects_of(const std::string& rule) const;

 private:
  struct Looks {
    /// By service and route, the instances that have answered.
    std::map<std::pair<std::string, std::string>, std::set<std::string>> answers;
    std::set<std::string> subjects;
    bool has_got = false;
    bool has_posted = false;
    bool has_committed = false;
  };

  std::string rule_;
  telemetry::TraceId trace_;
  std::map<std::string, Looks> looks_;
};

}  // namespace skerry::platform::simulator
