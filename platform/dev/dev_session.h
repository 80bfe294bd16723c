// SPDX-License-Identifier: Apache-2.0
//
// DevSession is one run of `skerry dev` or `skerry run`, from startup until the last process has exited.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "platform/backup/backup_schedule.h"
#include "platform/dev/data_guard.h"
#include "platform/dev/platform.h"
#include "platform/dev/project_follower.h"
#include "platform/dev/rebuilder.h"
#include "platform/dev/service_manager.h"
#include "platform/dev/upgrader.h"
#include "platform/identity/identity_issuer.h"
#include "platform/release/release_manager.h"
#include "platform/supervisor/dev_settings.h"
#include "platform/supervisor/supervisor.h"
#include "platform/terminal/terminal.h"
#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/base/clock.h"
#include "skerry/disk/posix_disk.h"

namespace skerry::platform {

/// Use only on the main thread, which an upgrade needs.
class DevSession {
 public:
  /// With a `handover`, it continues the session of the previous version of skerry.
  DevSession(DevSettings settings, std::shared_ptr<Terminal> terminal, PlatformTelemetry& own_telemetry,
             std::optional<Handover> handover = std::nullopt);
  DevSession(const DevSession&) = delete;
  DevSession& operator=(const DevSession&) = delete;

  /// Starts everything and runs until request_stop() or a failure, then shuts down gracefully and returns that failure.
  /// A service that does not start is a failure only if no service starts.
  Task<> run();
  void request_stop() { stop_.set(); }

 private:
  Task<> serve();
  Task<> start(Scope& scope);
  /// Runs the task in the background. If the task fails, the session stops.
  void run_beside(Scope& scope, std::function<Task<>()> task);
  Result<> lock_data_directory();
  PlatformOptions platform_options();
  Task<hosts::HostReport> describe_host();
  void join_hosts(PlatformOptions& platform);
  Task<> issue_identities(Scope* scope, PlatformOptions* platform);
  Task<> prepare(const DevSettings* next);
  Task<> publish(gateway::SupervisedServices services);
  Task<> build_sources();
  Task<> watch_sources();
  Task<> restart(std::string service);
  Task<> watch_startup();
  void wake_for_rest_paths();
  Task<> check_routes();
  Task<> announce(StartupProgress progress);
  Task<> housekeeping();
  Task<> measure_usage();
  Task<> stop_everything();

  /// As at the start; the supervisor has the current services.
  const DevSettings settings_;
  const std::shared_ptr<Terminal> terminal_;
  PlatformTelemetry& own_telemetry_;
  /// Declared before everything that uses the data directory, so that it is released last.
  std::optional<disk::DirectoryLock> lock_;
  std::optional<IdentityIssuer> issuer_;  // with mutual TLS
  const std::shared_ptr<DataGuard> data_ = std::make_shared<DataGuard>(terminal_);
  Supervisor supervisor_;
  const std::shared_ptr<release::ReleaseManager> releases_;
  const std::shared_ptr<ProjectFollower> follower_;
  const std::shared_ptr<Upgrader> upgrader_;
  ServiceManager manager_;
  std::shared_ptr<hosts::Hosts> hosts_;  // null unless other hosts may share the registry
  /// For /ready: the startup is complete, and no stop has begun.
  const Live<bool> is_serving_{false};
  bool was_killed_ = false;
  std::unique_ptr<Platform> platform_;
  std::optional<Rebuilder> rebuilder_;  // with --watch
  std::shared_ptr<backup::BackupSchedule> backups_ = std::make_shared<backup::BackupSchedule>(settings_, terminal_);
  Event announced_;
  Event stop_;
  std::optional<Error> failure_;
  std::chrono::steady_clock::time_point started_ = steady_now();
};

}  // namespace skerry::platform
