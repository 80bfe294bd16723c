// SPDX-License-Identifier: Apache-2.0
//
// MonitoredInstance is one instance of a service from its first start until it is retired. A SupervisedInstance keeps
// its program running; this class finds out when each process is ready, keeps probing it, registers it if it does not
// do that itself, and drains it before it stops.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "platform/gateway/request_gate.h"
#include "platform/project/supervision.h"
#include "platform/scaling/served_requests.h"
#include "platform/supervisor/activator.h"
#include "platform/supervisor/direct_calls.h"
#include "platform/supervisor/launch_plan.h"
#include "platform/supervisor/listing.h"
#include "platform/supervisor/service_status.h"
#include "platform/supervisor/supervised_instance.h"
#include "platform/supervisor/supervisor_context.h"
#include "platform/supervisor/usage_meter.h"

namespace skerry::platform {

struct MonitoringOptions {
  /// Counts from 1 within the service.
  std::uint32_t number = 1;
  std::chrono::milliseconds start_timeout{60'000};
  Supervision supervision = {};
  /// Required. It changes with the gateway's routes.
  std::function<std::chrono::milliseconds()> drain_timeout = {};
  /// If set, the gateway's requests end before the process gets SIGTERM.
  std::shared_ptr<gateway::RequestGate> gate = nullptr;
  /// Null unless the service can sleep. Must outlive the instance.
  const Activator* activator = nullptr;
  /// Whether an instance that this one is to replace still serves.
  std::function<bool()> has_predecessor = {};
  std::function<void()> on_change = {};
  std::function<void(ExitStatus)> on_exit = {};
};

class MonitoredInstance {
 public:
  MonitoredInstance(SupervisorContext& context, LaunchPlan plan, MonitoringOptions options);

  /// Runs until the instance has been retired and its processes have ended.
  Task<> run();
  void retire();
  /// Continues where a predecessor has left off. Call it before run().
  void adopt(const HandedInstance& handed);
  /// Unset if a successor is to start the instance afresh, or has no use for it.
  std::optional<HandedInstance> hand_over() const;
  bool is_retiring() const { return retiring_.is_set(); }
  bool has_ended() const { return has_ended_; }

  /// Whether it should get requests.
  bool is_serving() const;
  /// Whether it has done its work and exited. A server that has exited has not.
  bool is_completed() const { return process_.has_succeeded() && !has_served_; }
  /// Whether it has never been ready, and has either exited repeatedly or exceeded the start timeout.
  bool has_failed_to_start() const;
  /// Whether it has never been ready, and its current process has taken twice the start timeout.
  bool hangs_at_start() const;
  /// Whether the process is not ready yet, and says that it is working on that.
  bool is_progressing() const;
  /// Whether it has never been ready, and has not failed yet either.
  bool is_starting() const { return !process_.was_ready() && !has_failed_to_start(); }
  /// Whether it has been ready, and now fails its probes.
  bool is_unhealthy() const { return probe_failure_.has_value(); }
  /// The cause of its latest exit that nobody asked for, or empty.
  const std::string& exit_cause() const { return exit_cause_; }
  /// Why it cannot register, or empty. Only known if the service can sleep.
  const std::string& registration_obstacle() const { return registry_trouble_; }

  std::uint32_t number() const { return options_.number; }
  const SupervisedInstance& process() const { return process_; }
  /// Unset while there is no process.
  std::optional<MeteredInstance> metered() const;
  /// Where the latest process serves requests. May be empty.
  const std::string& address() const { return address_; }
  /// The name under which the latest process has registered.
  const std::string& registered_as() const { return registered_as_; }
  /// Where it serves its metrics. Empty for a plain command.
  const std::string& admin_address() const { return admin_address_; }
  /// What it has served since the previous call. Without an admin listener, only whether it is serving a call.
  Task<ServedRequests> take_served_requests();
  /// Without the registration.
  ProcessStatus status(bool with_lines) const;

  /// Set by a restart of the service: the instance is to be replaced.
  bool is_outdated = false;
  /// The number of the ProgramVersion that it runs.
  std::uint32_t version = 0;

 private:
  using Clock = std::chrono::system_clock;
  using CallTest = bool (*)(const CallerConnection&, const CallRules&);
  enum class Step : std::uint8_t { kNotRunning, kRegistering, kProbing, kProving, kRunning };

  Task<> watch_process();
  void withdraw_ended_process();
  Task<> watch_health();
  Task<> watch_own_registration();
  Task<> warn_of_open_admin_listener();
  Task<> register_and_watch();
  /// Returns false after killing a process whose port is open to other machines.
  Task<bool> accept_listener();
  Task<> wait_until_reachable();
  Task<> wait_for_registration();
  Task<> wait_for_way_around_registry();
  Task<> wait_until_healthy(discovery::HealthCheck check, std::string address);
  /// Without an address, the process only has to keep running.
  Task<> stay_healthy(discovery::HealthCheck check, std::string address);
  Task<> keep_probing(discovery::HealthCheck check, std::string address);
  Task<> probe(discovery::HealthCheck check, std::string address);
  void mark_ready();
  void extend_sidecar_start(const std::vector<std::string>& last_lines);
  void record_exit(const std::string& cause);
  Task<> report_slow_start();
  Task<> restart_when_hung();
  bool is_unresponsive() const;
  std::chrono::nanoseconds time_without_progress() const;
  Task<> drain(std::chrono::milliseconds limit);
  Task<bool> has_direct_call(CallTest is_call);
  std::string_view awaited_step() const;
  std::optional<discovery::Instance> find_registration(const std::string& service) const;
  void describe(ProcessStatus& status) const;
  void describe_running(ProcessStatus& status) const;

  SupervisorContext& context_;
  const LaunchPlan plan_;
  const MonitoringOptions options_;
  SupervisedInstance process_;
  Listing listing_;
  Event retiring_;
  /// Set once the instance has been ready, or keeps exiting.
  Event started_;
  bool has_served_ = false;
  bool has_timed_out_ = false;
  bool has_ended_ = false;
  bool can_list_connections_ = true;
  /// Multiplies the time that a silent start may take.
  int start_patience_ = 1;

  // About the current process.
  Step step_ = Step::kNotRunning;
  std::chrono::steady_clock::time_point launched_at_;
  Clock::time_point step_since_;
  std::string registered_as_;
  std::string registry_trouble_;
  std::string address_;
  std::string admin_address_;
  std::optional<ProbeStatus> probe_;
  /// Set while too many probes in a row have failed.
  std::optional<Error> probe_failure_;
  /// The kernel accepts connections for a suspended process too.
  bool passes_suspended_ = false;
  Clock::time_point failing_since_;
  std::chrono::steady_clock::time_point answered_at_;
  /// Unset until the first reading from an adopted process.
  std::optional<ServedRequests> served_;
  bool is_adopted_ = false;

  /// Exits in a row after short runs, the time of the first, and the cause of the last.
  int crashes_ = 0;
  Clock::time_point crashing_since_;
  std::string exit_cause_;
};

}  // namespace skerry::platform
