// SPDX-License-Identifier: Apache-2.0
//
// Evidence records whether a run has shown anything: which of the services' work has run, whether a request of the
// users has succeeded, and whether a call needed something that the simulation lacks.
#pragma once

#include <map>
#include <set>
#include <string>

#include "platform/simulator_engine/stage/stage.h"

namespace skerry::platform::simulator {

class Evidence {
 public:
  explicit Evidence(Stage& stage);
  /// Null outside a simulated system.
  static Evidence* current();

  /// See skerry/base/internal/simulated_work.h.
  void offer(const Node& node, std::string_view kind, std::string_view name);
  /// A span of this name has ended in a service.
  void note_work(const Node& node, const std::string& name, bool has_succeeded);
  void note_commit() { has_worked_ = true; }
  /// `text` is such as "POST /orders: 503".
  void note_users_call(std::string text, bool has_succeeded);
  /// `text` is such as "order answered POST /orders: 500".
  void note_error(std::string text);

  void note_host(const std::string& name);
  void note_refused_call(const std::string& host, const std::string& url);
  void note_failed_method(const Node& node, const std::string& method);
  void note_missing_feature(const Node& node, std::string_view text);

  /// Forgets the work so far, but not what was lacking.
  void begin();
  /// Later calls are those of the rules.
  void end_users() { have_users_ended_ = true; }
  /// Fills in `work` and `doubt`, and may add a remark.
  void conclude(Outcome& outcome) const;
  /// What the simulation lacked, or empty.
  const std::string& lack() const { return lack_; }

 private:
  struct Work {
    std::string kind;
    bool has_run = false;
  };
  void note_lack(std::string text);

  Stage& stage_;
  /// By service and name.
  std::map<std::pair<std::string, std::string>, Work> work_;
  bool has_begun_ = false;
  bool has_worked_ = false;
  bool has_served_users_ = false;
  bool have_users_ended_ = false;
  std::string failed_call_;
  std::set<std::string> errors_;
  std::string lack_;
};

}  // namespace skerry::platform::simulator
