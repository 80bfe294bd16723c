// SPDX-License-Identifier: Apache-2.0
//
// SupervisedService keeps the desired number of instances of one service running. The project file, the autoscaler and
// the operator's commands only change what is desired; reconciliation.h decides which instances start and retire.
#pragma once

#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "platform/project/project_file.h"
#include "platform/project/supervision.h"
#include "platform/scaling/autoscaler.h"
#include "platform/supervisor/activator.h"
#include "platform/supervisor/lag_watcher.h"
#include "platform/supervisor/monitored_instance.h"
#include "platform/supervisor/reconciliation.h"
#include "skerry/async/scope.h"

namespace skerry::platform {

class SupervisedService {
 public:
  using Instances = std::vector<std::shared_ptr<MonitoredInstance>>;

  /// `start_timeout` applies unless the service has a `scale`.
  SupervisedService(SupervisorContext& context, const ServiceEntry& entry, const Supervision& supervision,
                    std::chrono::milliseconds start_timeout);

  /// Takes a new version of the entry. Its processes keep running.
  void adjust(const ServiceEntry& entry, const Supervision& supervision);
  /// Takes effect with the next release(), which replaces the instances. Call it before run() too.
  void set_plan(LaunchPlan plan);

  /// Runs until shut_down() has ended all instances. `broker` is for a service that is scaled by lag.
  Task<> run(skerry::kafka::ConnectionOptions broker);
  void shut_down();
  Event& ended() { return ended_; }

  /// Says why release() has not been called yet.
  void hold(std::string reason);
  void release();
  /// No instance starts until the first release().
  bool is_held() const { return is_held_; }
  bool awaits_release() const { return is_held_ || next_plan_; }

  /// Replaces the instances one at a time. If a replacement does not become ready, the remaining ones keep running.
  /// The new ones get the `current` variables, or the previous ones after an error.
  void restart(const Result<Environment>& current);
  void stop();
  /// Undoes stop(), runs what has finished again, and wakes a sleeping service.
  void resume();
  /// Like resume(), but also stops waiting for dependencies.
  void start();
  /// Overrides the number of instances; nullopt returns to the project file. INVALID_ARGUMENT if it cannot run.
  Result<> scale(std::optional<std::uint32_t> instances);
  void set_build_failure(std::optional<BuildFailure> failure) { build_failure_ = std::move(failure); }

  /// While a release is under way, the service stays awake, and new instances start before old ones stop.
  void set_releasing(bool is_releasing);
  bool is_releasing() const { return is_releasing_; }
  /// The released program, if there is one for the program that the project file names.
  ProgramVersion version() const;
  const std::optional<ProgramVersion>& trial() const { return trial_; }
  /// Says that the running instances, and those that start later, have this version.
  void name_version(const ProgramVersion& version);
  /// Runs so many instances of another version beside the desired ones.
  void try_version(const ProgramVersion& version, std::uint32_t instances);
  /// Ends a trial, and replaces the instances of all other versions.
  void switch_version(const ProgramVersion& version);

  /// While it is frozen, the service stays awake, and no instance stops unless the whole service does.
  void set_frozen(bool is_frozen);
  /// Whether no instance is stopping, and none is being woken.
  bool is_at_rest() const;
  HandedService hand_over() const;
  /// Call it between set_plan() and run().
  void adopt(const HandedService& handed);

  const ServiceEntry& entry() const { return entry_; }
  /// What the instances start from, apart from their version.
  const LaunchPlan& plan() const { return plan_; }
  bool is_stopped() const { return is_stopped_; }
  std::uint32_t desired() const { return goal().desired(); }
  /// What the instances get until the next restart(). Empty before set_plan().
  const Environment& environment() const { return (next_plan_ ? *next_plan_ : plan_).instance.program.environment; }
  /// The variables of a release whose files have changed, in instances that are not being replaced yet.
  std::set<std::string> outdated_released_variables() const;
  /// How the gateway must call the instances, which may still be those of an earlier entry.
  bool is_http1() const { return is_held_ ? speaks_http1(entry_) : plan_.speaks_http1; }
  /// How long an instance that stops may take to finish its requests.
  std::chrono::milliseconds drain_timeout() const;
  /// Makes the gate hold requests until the first instance serves or has failed. Call it before run().
  void hold_first_requests();
  /// Without a `scale`, it holds requests only while a restart leaves no instance to serve them.
  const std::shared_ptr<gateway::RequestGate>& gate() const { return gate_; }
  /// By number.
  const Instances& instances() const { return instances_; }
  /// Whether a call would be served, if only after waking the service, or its work is done.
  bool is_available() const;
  /// Whether an instance that is desired has neither been ready nor failed yet.
  bool is_starting() const;
  /// Without the registrations. `detailed` adds the output and the earlier exits.
  ProjectService status(bool detailed) const;

 private:
  ServiceGoal goal() const;
  bool is_candidate(const MonitoredInstance& instance) const;
  bool is_to_be_replaced(const MonitoredInstance& instance) const;
  bool runs_other_version() const;
  std::vector<InstanceFacts> facts() const;
  void wake();
  std::string desired_reason() const;
  Instances active() const;
  void reconcile(Scope& scope);
  void retire(MonitoredInstance& instance);
  std::shared_ptr<MonitoredInstance> add_instance(std::uint32_t number, const ProgramVersion& version);
  void replace_hanging();
  void replace_all();
  void direct_requests();
  void set_up_scaling(const std::optional<LagEntry>& previous_lag);
  bool uses_activator() const;
  Task<> watch_lag(skerry::kafka::ConnectionOptions broker);
  Task<> keep_scaling();
  Task<> look_for_jobs();
  Task<> ask_for_due_work();
  Task<std::chrono::steady_clock::time_point> next_look_for_work();
  Task<ServiceLoad> measure_load(std::chrono::nanoseconds elapsed);
  void record_exit(ExitStatus exit);
  void describe(ProjectService& status) const;
  void command(std::string_view text);

  SupervisorContext& context_;
  ServiceEntry entry_;
  Supervision supervision_;
  ScalePolicy policy_;
  const std::chrono::milliseconds usual_start_timeout_;
  std::chrono::milliseconds start_timeout_{0};
  LaunchPlan plan_;
  std::optional<LaunchPlan> next_plan_;
  Instances instances_;
  const std::shared_ptr<gateway::RequestGate> gate_;
  Event changed_;
  Event shutting_down_;
  Event ended_;

  std::string hold_reason_ = "the platform is starting";
  bool is_held_ = true;
  bool is_stopped_ = false;
  /// From restart() until the new instances serve, or have failed to.
  bool is_restarting_ = false;
  bool is_releasing_ = false;
  bool is_frozen_ = false;
  /// The version on trial, and the number of its instances.
  std::optional<ProgramVersion> trial_;
  std::uint32_t candidates_ = 0;
  std::optional<std::uint32_t> pinned_;
  /// When the desired number of instances last changed.
  std::chrono::system_clock::time_point desired_since_;

  // For a service with a `scale`; the last two only if it has a minimum of zero, and a `lag`.
  std::optional<Autoscaler> autoscaler_;
  /// Stays when it is no longer used, because it may be relaying calls.
  std::unique_ptr<Activator> activator_;
  std::shared_ptr<LagWatcher> lag_watcher_;
  Event has_autoscaler_;
  /// Stops the lag watcher that is running.
  Event lag_changed_;
  /// Why the latest attempt to wake the service failed, or empty.
  std::string wake_failure_;
  /// Whether look_for_jobs() has seen the current program, and what it has found.
  bool knows_program_ = false;
  bool has_jobs_ = false;
  /// When the program next has work in its database. Absent unless it may sleep and can tell.
  std::optional<std::chrono::steady_clock::time_point> work_due_at_;

  std::uint64_t restarts_ = 0;
  /// Both newest first.
  std::deque<ExitStatus> exits_;
  std::deque<std::chrono::steady_clock::time_point> recent_exits_;
  std::optional<BuildFailure> build_failure_;
};

}  // namespace skerry::platform
