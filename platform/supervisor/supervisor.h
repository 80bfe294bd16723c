// SPDX-License-Identifier: Apache-2.0
//
// Supervisor runs the services of a project file: it starts each when its dependencies are available, and stops it
// before them. Construct it before the platform, which needs its gates and its routes.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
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
  /// `settings` must outlive the supervisor.
  Supervisor(const DevSettings& settings, std::shared_ptr<Terminal> terminal);
  Supervisor(const Supervisor&) = delete;
  Supervisor& operator=(const Supervisor&) = delete;

  /// For the gateway's options.
  gateway::SupervisedServices gateway_settings() const;
  /// `directory` must outlive all other calls. `drain_timeout` returns what the gateway's current routes need.
  void follow(discovery::Directory& directory, std::function<std::chrono::milliseconds()> drain_timeout);
  /// How long the gateway should wait for the requests that it has now. Precondition: follow() has been called.
  std::chrono::milliseconds gateway_drain_timeout() const;
  /// Finds the programs. NOT_FOUND says which one is missing.
  Result<> plan(const Endpoints& endpoints);
  /// Runs the services until stop(). Precondition: follow() and plan() have been called.
  Task<> run();
  /// Stops the services, and waits until their processes have ended.
  Task<> stop();

  /// Null if the project file has no such service.
  SupervisedService* find(std::string_view name) const;
  /// Includes the services that are only registered.
  ProjectServices status() const;
  /// NOT_FOUND lists the services there are.
  Result<ProjectService> status_of(const std::string& name) const;
  StartupProgress startup_progress() const;
  /// Constant, so any thread may read them.
  const DevSettings& settings() const { return settings_; }
  /// Runs with_current_secrets() on the blocking pool. Any worker may call it.
  Task<DevSettings> read_secrets() const;
  /// Restarts one of the services with the outcome of read_secrets().
  void restart(SupervisedService& service, const Result<DevSettings>& current);
  /// By service, the variables that would have other values with `current`, a result of with_current_secrets().
  std::map<std::string, std::vector<std::string>> outdated_variables(const DevSettings& current) const;
  /// Counts the changes of any service.
  const Live<std::uint64_t>& changes() const { return changes_; }
  /// Whether `pid` is the process of an instance.
  bool owns(pid_t pid) const;
  Prober& prober() { return context_.prober; }
  /// Where the instances register. Precondition: follow() has been called.
  std::shared_ptr<discovery::Registry> registry() const { return context_.directory->registry(); }

 private:
  void add_in_order(const ServiceEntry& entry);
  Task<> run_services(Scope& scope);
  Task<> release_dependents();
  Task<> follow_secrets();
  /// `seen` has each service's variables at the previous call.
  Task<> restart_for_new_secrets(std::map<std::string, Environment>* seen);
  Task<> stop_after_dependents(SupervisedService* service);
  void add_registrations(ProjectService& status) const;
  ProjectService unmanaged_status(const std::string& name) const;

  const DevSettings& settings_;
  SupervisorContext context_;
  /// Each after its dependencies. `plans_` is in the same order.
  std::vector<std::unique_ptr<SupervisedService>> services_;
  std::vector<LaunchPlan> plans_;
  Endpoints endpoints_;
  const Live<std::uint64_t> changes_{0};
  bool is_running_ = false;
  Event stopping_;
  Event stopped_;
};

}  // namespace skerry::platform
