// SPDX-License-Identifier: Apache-2.0
//
// RunningSystem is a whole system on a Stage. It boots once; the search then forks the process for each run, which
// plays one schedule to its end.
#pragma once

#include <optional>
#include <string>

#include "platform/simulator_engine/run/fault_injector.h"
#include "platform/simulator_engine/run/open_work.h"
#include "platform/simulator_engine/run/users_world.h"
#include "platform/simulator_engine/servers/redis_relay.h"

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
  const Blueprint& blueprint() const { return blueprint_; }
  Targets targets();
  /// Fails if the schedule is of another system.
  Result<> check(const Schedule& schedule);
  [[noreturn]] void play(const Schedule& schedule);

  void note_failed_expectation(const std::string& text);

 private:
  void add_service(const sim::SystemParts::Program& service, bool is_next);
  void tick();
  /// Stops the real servers, so that each run can have its own.
  void freeze();
  void thaw();
  /// Call it at the end of the run, or of a start that fails.
  void conclude(Outcome& outcome);
  /// Makes the test invalid if a service needs SQL that its stand-in lacks.
  void check_dialect(Outcome& outcome);
  /// Starts a task on the users' node. `user` is -1 for preparations and rules.
  void start_step(const sim::SystemParts::Step& step, const char* name, int user = -1, Millis delay = {});
  Task<> run_step(sim::SystemParts::Step step, std::string name, int user, Millis delay);
  /// Breaks `rule` if the steps of this name take too long.
  void await_steps(const char* name, std::string_view rule);
  void check_always();
  void check_sometimes();
  /// With `only_unsure`, leaves out the rules that have met every instance.
  std::optional<OpenWork> find_broken_rule(bool only_unsure = false);
  /// The same, with as many looks as it takes to believe that the rules stay true.
  std::optional<OpenWork> find_unsteady_rule();
  void settle(bool with_rules);
  void stop_services();
  std::string describe_tasks(const Node& node, std::string_view name) const;

  const Blueprint blueprint_;
  Stage stage_;
  DatabaseReader reader_;
  Cluster cluster_{stage_, reader_};
  Broker broker_;
  EventAudit audit_{stage_, broker_};
  Evidence evidence_{stage_};
  TelemetryWatch telemetry_{stage_, audit_, evidence_};
  GlobalsWatch globals_{stage_};
  const SqlListeners sql_listeners_;
  Instance& database_;
  Databases databases_{stage_, *database_.node, sql_listeners_};
  std::optional<RedisRelay> redis_;
  RuleLooks looks_;
  Instance& users_;
  UsersWorld world_{blueprint_, stage_, cluster_, users_, reader_, looks_};
  /// Set during a run.
  std::optional<FaultInjector> faults_;
  std::vector<telemetry::TraceId> traces_of_users_{blueprint_.users.size()};
  std::size_t steps_running_ = 0;
  /// A lock has kept a rule from being checked after a commit.
  bool owes_check_ = false;
  bool have_users_acted_ = false;
  /// What a failed expectation breaks. While `unmet_` is set, it is only recorded there.
  std::string rule_ = kStarts;
  std::optional<std::string> unmet_;
};

}  // namespace skerry::platform::simulator
