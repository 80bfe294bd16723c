// SPDX-License-Identifier: Apache-2.0
//
// SupervisedService keeps the desired number of instances of one service running. The project file, the autoscaler and
// the operator's commands only change what is desired; reconciliation.h decides which instances start and retire.
#pragma once

#include <chrono>
#include <deque>
#include <memory>
#include <optional>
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

  /// `entry` must outlive the service. `start_timeout` applies unless the service has a `scale`.
  SupervisedService(SupervisorContext& context, const ServiceEntry& entry, const Supervision& supervision,
                    std::chrono::milliseconds start_timeout);

  /// Runs until shut_down() has ended all instances. `broker` is for a service that is scaled by lag.
  Task<> run(LaunchPlan plan, skerry::kafka::ConnectionOptions broker);
  void shut_down();
  Event& ended() { return ended_; }

  /// No instance starts while this reason is set, as it is at first.
  void hold(std::string reason);
  void release();
  bool is_held() const { return !hold_reason_.empty(); }

  /// Replaces the instances one at a time. If a replacement does not become ready, the remaining ones keep running.
  /// The new ones get the `current` variables, or the previous ones after an error.
  void restart(const Result<Environment>& current);
  void stop();
  /// Undoes stop(), stops waiting for dependencies, and wakes a sleeping service.
  void start();
  /// Overrides the number of instances; nullopt returns to the project file. INVALID_ARGUMENT if it cannot run.
  Result<> scale(std::optional<std::uint32_t> instances);
  void set_build_failure(std::optional<BuildFailure> failure) { build_failure_ = std::move(failure); }

  const ServiceEntry& entry() const { return entry_; }
  /// What the instances get until the next restart(). Empty before run().
  const Environment& environment() const { return plan_.instance.program.environment; }
  /// How long an instance that stops may take to finish its requests.
  std::chrono::milliseconds drain_timeout() const;
  /// Without a `scale`, it holds requests only while a restart leaves no instance to serve them.
  const std::shared_ptr<gateway::RequestGate>& gate() const { return gate_; }
  /// By number.
  const Instances& instances() const { return instances_; }
  /// Whether a call would be served, if only after waking the service.
  bool is_available() const;
  /// Whether an instance that is desired has neither been ready nor failed yet.
  bool is_starting() const;
  /// Without the registrations. `detailed` adds the output and the earlier exits.
  ProjectService status(bool detailed) const;

 private:
  ServiceGoal goal() const;
  std::uint32_t desired() const { return goal().desired(); }
  std::string desired_reason() const;
  Instances active() const;
  void reconcile(Scope& scope);
  void retire(MonitoredInstance& instance);
  void add_instance(Scope& scope, std::uint32_t number);
  void replace_hanging();
  void direct_requests();
  Task<> keep_scaling();
  Task<> look_for_jobs();
  Task<ServiceLoad> measure_load(std::chrono::nanoseconds elapsed);
  void record_exit(ExitStatus exit);
  void describe(ProjectService& status) const;
  void command(std::string_view text);

  SupervisorContext& context_;
  const ServiceEntry& entry_;
  const Supervision supervision_;
  const ScalePolicy policy_;
  const std::chrono::milliseconds start_timeout_;
  LaunchPlan plan_;
  Instances instances_;
  const std::shared_ptr<gateway::RequestGate> gate_;
  Event changed_;
  Event shutting_down_;
  Event ended_;

  std::string hold_reason_ = "the platform is starting";
  bool is_stopped_ = false;
  /// From restart() until the new instances serve, or have failed to.
  bool is_restarting_ = false;
  std::optional<std::uint32_t> pinned_;
  /// When the desired number of instances last changed.
  std::chrono::system_clock::time_point desired_since_;

  // For a service with a `scale`; the last two only if it has a minimum of zero, and a `lag`.
  std::optional<Autoscaler> autoscaler_;
  std::unique_ptr<Activator> activator_;
  std::unique_ptr<LagWatcher> lag_watcher_;
  /// Why the latest attempt to wake the service failed, or empty.
  std::string wake_failure_;
  /// Whether look_for_jobs() has seen the current program, and what it has found.
  bool knows_program_ = false;
  bool has_jobs_ = false;

  std::uint64_t restarts_ = 0;
  /// Both newest first.
  std::deque<ExitStatus> exits_;
  std::deque<std::chrono::steady_clock::time_point> recent_exits_;
  std::optional<BuildFailure> build_failure_;
};

}  // namespace skerry::platform
