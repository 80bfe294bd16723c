// SPDX-License-Identifier: Apache-2.0
//
// Supervisor runs the services of a project file: it starts each when its dependencies are available, and stops it
// before them. Construct it before the platform, which needs its gates and its routes.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "platform/supervisor/dev_settings.h"
#include "platform/supervisor/service_status.h"
#include "platform/supervisor/supervised_service.h"
#include "platform/supervisor/supervisor_context.h"

namespace skerry::platform {

struct StartupProgress {
  /// Whether every instance is ready, has failed, or waits for one that has.
  bool is_complete = true;
  /// The names of the instances that have never been ready, and of the services that wait.
  std::vector<std::string> not_ready = {};
  /// If nothing runs or could be woken: why each instance has failed.
  std::vector<std::string> failures = {};
};

/// Use only on the worker that created it.
class Supervisor {
 public:
  /// Gives the gateway a new value of gateway_settings().
  using Publish = std::function<Task<>(gateway::SupervisedServices)>;

  Supervisor(const DevSettings& settings, std::shared_ptr<Terminal> terminal);
  Supervisor(const Supervisor&) = delete;
  Supervisor& operator=(const Supervisor&) = delete;

  /// For the gateway's options.
  gateway::SupervisedServices gateway_settings() const;
  /// `directory` must outlive all other calls. `drain_timeout` returns what the gateway's current routes need.
  void follow(discovery::Directory& directory, std::function<std::chrono::milliseconds()> drain_timeout,
              Publish publish);
  /// How long the gateway should wait for the requests that it has now. Precondition: follow() has been called.
  std::chrono::milliseconds gateway_drain_timeout() const;
  /// Finds the programs. NOT_FOUND says which one is missing.
  Result<> plan(const Endpoints& endpoints);
  /// Runs the services until stop(). Precondition: follow() and plan() have been called.
  Task<> run();
  /// Stops the services, and waits until their processes have ended.
  Task<> stop();

  /// What apply() would do. Precondition: plan() has been called.
  std::vector<ServiceChange> changes_for(const DevSettings& next) const;
  /// The plans by service. NOT_FOUND says which program is missing. Blocks; any thread may call it after plan().
  Result<std::map<std::string, LaunchPlan>> plans_for(const DevSettings& next) const;
  /// Tells the gateway of the services that `next` adds, so that their routes hold requests from the first moment. Call
  /// forget_expected() after apply(), or in its place.
  Task<> expect(const DevSettings* next);
  void forget_expected();
  /// Begins to carry out changes_for(next), each when the service's dependencies are available. UNAVAILABLE unless the
  /// services are running.
  Result<> apply(const DevSettings& next, std::map<std::string, LaunchPlan> plans);

  /// Makes the service run a released program, also if it joins the project later. It restarts nothing.
  void set_version(const std::string& service, const ProgramVersion& version) { context_.versions[service] = version; }

  /// FAILED_PRECONDITION if the services are in the middle of a change that a successor could not finish.
  Result<> check_can_hand_over() const;
  /// See SupervisedService::set_frozen(). Meanwhile, apply() is refused.
  void set_frozen(bool is_frozen);
  bool is_frozen() const { return is_frozen_; }
  /// Waits until that is true of each service. Precondition: the services are frozen.
  Task<> wait_until_at_rest() const;
  std::vector<HandedService> hand_over() const;
  /// Takes over the processes of a predecessor. Call it between plan() and run().
  void adopt(const std::vector<HandedService>& services);

  /// Null if the project file has no such service. Valid until the caller suspends.
  SupervisedService* find(std::string_view name) const;
  /// Includes the services that are only registered.
  ProjectServices status() const;
  /// The services that have left the project file during this run.
  const std::vector<std::string>& removed() const { return removed_; }
  /// NOT_FOUND lists the services there are.
  Result<ProjectService> status_of(const std::string& name) const;
  StartupProgress startup_progress() const;
  /// As of the last apply(). Any thread may call it.
  std::shared_ptr<const DevSettings> settings() const;
  /// `admit` may refuse secrets that were read again, before a service gets them. Call this before all else.
  void guard_secrets(std::function<Task<>(const DevSettings*)> admit) { admit_secrets_ = std::move(admit); }
  /// `admit` may refuse each start of a process of a service. Call this before all else.
  void guard_starts(std::function<Task<>(std::string)> admit) { context_.before_start = std::move(admit); }
  /// For one of several hosts. Call this before all else.
  void share_locks(ClaimLock claim) { context_.claim = std::move(claim); }
  /// Null on a single host.
  const ClaimLock& claim() const { return context_.claim; }
  /// Runs with_current_secrets() on the blocking pool. Any worker may call it.
  Task<DevSettings> read_secrets() const;
  /// Restarts one of the services with the outcome of read_secrets().
  void restart(SupervisedService& service, const Result<DevSettings>& current);
  /// By service, the variables that would have other values with `current`, a result of with_current_secrets().
  std::map<std::string, std::vector<std::string>> outdated_variables(const DevSettings& current) const;
  /// Counts the changes of any service.
  const Live<std::uint64_t>& changes() const { return changes_; }
  /// The instances that have a process, for a UsageMeter.
  std::vector<MeteredInstance> metered_instances() const;
  Prober& prober() { return context_.prober; }
  /// Where the instances register. Precondition: follow() has been called.
  std::shared_ptr<discovery::Registry> registry() const { return context_.directory->registry(); }

 private:
  using ServicePtr = std::shared_ptr<SupervisedService>;

  ServicePtr make_service(const DevSettings& settings, const ServiceEntry& entry);
  void launch(const ServicePtr& service);
  std::vector<std::string> awaited_dependencies(const SupervisedService& service) const;
  void release_if_due(SupervisedService& service);
  Task<> update_gateway();
  Task<> stop_when_unused(ServicePtr service);
  /// Whether `read` is from the version of the project that is applied.
  bool is_current(const DevSettings& read) const;
  Task<> run_services(Scope& scope);
  Task<> release_dependents();
  Task<> follow_secrets();
  /// `seen` has each service's variables at the previous call.
  Task<> restart_for_new_secrets(std::map<std::string, Environment>* seen);
  Task<> restart_for_released_secrets();
  Task<> stop_after_dependents(SupervisedService* service);
  void add_registrations(ProjectService& status) const;
  ProjectService unmanaged_status(const std::string& name) const;

  mutable std::mutex settings_mutex_;
  std::shared_ptr<const DevSettings> settings_;
  SupervisorContext context_;
  /// Each after its dependencies.
  std::vector<ServicePtr> services_;
  /// By name, those of expect().
  std::map<std::string, ServicePtr> expected_;
  /// Removed from the project, but not ended yet.
  std::vector<ServicePtr> leaving_;
  std::vector<std::string> removed_;
  Publish publish_;
  std::function<Task<>(const DevSettings*)> admit_secrets_;
  gateway::SupervisedServices published_;
  /// Set once the services run.
  Scope* scope_ = nullptr;
  Endpoints endpoints_;
  const Live<std::uint64_t> changes_{0};
  bool is_running_ = false;
  bool is_frozen_ = false;
  Event stopping_;
  Event stopped_;
};

}  // namespace skerry::platform
