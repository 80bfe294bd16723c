// SPDX-License-Identifier: Apache-2.0
//
// RunningSystem is a whole system on a Stage. It boots once; the search then forks the process for each run, which
// plays one schedule to its end.
#pragma once

#include <optional>
#include <string>

#include "platform/simulator/run/fault_injector.h"
#include "platform/simulator/run/open_work.h"
#include "platform/simulator/run/users_world.h"

namespace skerry::platform::simulator {

class RunningSystem {
 public:
  explicit RunningSystem(Blueprint blueprint);
  /// Null outside a simulated system.
  static RunningSystem* current();

  Stage& stage() { return stage_; }
  TelemetryWatch& telemetry() { return telemetry_; }

  /// Starts everything, runs the preparations, and waits until the system is at rest.
  void boot();
  /// Without the moments, which a run supplies.
  Targets targets() const;
  /// Fails if the schedule is of another system.
  Result<> check(const Schedule& schedule) const;
  [[noreturn]] void play(const Schedule& schedule);

  void note_failed_expectation(const std::string& text);

 private:
  void add_service(const sim::SystemParts::Program& service, bool is_next);
  void tick();
  /// Starts a task on the users' node. `user` is -1 for preparations and rules.
  void start_step(const sim::SystemParts::Step& step, const char* name, int user = -1, Millis delay = {});
  Task<> run_step(sim::SystemParts::Step step, std::string name, int user, Millis delay);
  /// Breaks `rule` if the steps of this name take too long.
  void await_steps(const char* name, std::string_view rule);
  void check_always();
  std::optional<OpenWork> find_broken_rule();
  void settle(bool with_rules);
  void stop_services();
  std::string describe_tasks(const Node& node, std::string_view name) const;

  const Blueprint blueprint_;
  Stage stage_;
  DatabaseReader reader_;
  Cluster cluster_{stage_, reader_};
  Broker broker_;
  EventAudit audit_{stage_, broker_};
  TelemetryWatch telemetry_{stage_, audit_};
  Instance& users_;
  UsersWorld world_{stage_, users_, reader_};
  /// Set during a run.
  std::optional<FaultInjector> faults_;
  std::vector<telemetry::TraceId> traces_of_users_{blueprint_.users.size()};
  std::size_t steps_running_ = 0;
  /// What a failed expectation breaks. While `unmet_` is set, it is only recorded there.
  std::string rule_ = kStarts;
  std::optional<std::string> unmet_;
};

}  // namespace skerry::platform::simulator
