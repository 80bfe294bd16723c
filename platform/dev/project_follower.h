// SPDX-License-Identifier: Apache-2.0
//
// ProjectFollower notices that the project file has changed, checks it, and has the supervisor apply its services: at
// once, or when `skerry ctl apply` asks. Whatever is not applied is printed, and is a problem on the overview.
// The gateway changes in the same turn as the services, or neither does, and `skerry run` returns to
// the last good version when a change has taken a service down.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "platform/dashboard/api_group.h"
#include "platform/dev/data_guard.h"
#include "platform/dev/last_good.h"
#include "platform/dev/source_files.h"
#include "platform/release/release_manager.h"
#include "platform/supervisor/supervisor.h"

namespace skerry::platform {

class Platform;

class ProjectFollower final : public dashboard::ApiGroup {
 public:
  /// Provides what the services of a new version need before they start, such as certificates.
  using Prepare = std::function<Task<>(const DevSettings*)>;

  /// Create it on the supervisor's worker. The references must outlive the dashboard's last request.
  ProjectFollower(Supervisor& supervisor, release::ReleaseManager& releases, DataGuard& data,
                  std::shared_ptr<Terminal> terminal, Prepare prepare);

  /// Watches the files until cancelled. Precondition: Supervisor::plan() has been called.
  Task<> run(Platform* platform);
  /// What `skerry ctl apply` must do before an upgrade. Only on the supervisor's worker.
  Task<ProjectChanges> preview();
  /// Keeps a version that has proved good, or returns from one that has failed, and then says true. run() calls it too.
  Task<bool> judge_version();

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the project file"; }
  Task<std::vector<dashboard::Problem>> problems() override;

 private:
  /// kGatewayAlone applies a version that changes the gateway and no service, and is a dry run for any other.
  enum class Taking : std::uint8_t { kDryRun, kGatewayAlone, kWhole };

  Task<http::Response> answer(bool applies);
  /// Runs examine() and reports its outcome.
  Task<> take(Taking taking, Result<ProjectChanges>* outcome);
  /// Sets `taking` to kWhole if it applies the version.
  Task<ProjectChanges> examine(Taking* taking);
  /// Adds the gateway's part to `found`. Without `applies`, it only checks.
  Task<> carry_out(const DevSettings* next, ProjectChanges* found, bool applies);
  /// Returns the text of the version that it replaced.
  Task<std::string> apply_last_good(std::string outage);
  Task<> return_to_last_good(std::string outage);
  /// Calls `commit` unless the gateway cannot take its part of `next`, and adds that part to `found`. An empty
  /// `commit` makes it a dry run.
  Task<> with_gateway(const DevSettings* next, ProjectChanges* found, std::function<Result<>()> commit);
  Task<> check_registry(std::vector<ServiceChange> changes);
  Task<SourceFiles> stamps() const;
  void report(const Result<ProjectChanges>& outcome, bool applies);

  Supervisor& supervisor_;
  release::ReleaseManager& releases_;
  DataGuard& data_;
  Worker& worker_;
  const std::shared_ptr<Terminal> terminal_;
  const Prepare prepare_;
  /// What the platform's servers were started with.
  const std::shared_ptr<const DevSettings> first_;
  /// The files of the last version that could be read.
  std::vector<std::string> files_;
  /// Their state when they were last examined by run(), or applied.
  SourceFiles taken_;
  Mutex examining_;
  /// Set while run() runs.
  Platform* platform_ = nullptr;
  bool is_unapplied_ = false;
  LastGood last_good_{supervisor_};
  /// Whether the services run the last good version instead of the files'.
  bool has_fallen_back_ = false;
  /// The text of the version that has last taken a service down, and how. Only `skerry ctl apply` tries it again.
  std::string failed_version_;
  std::string outage_;
  /// Why the last good version could not be kept or applied.
  const Live<std::string> last_good_error_{std::string()};
  const Live<std::vector<dashboard::Problem>> problems_{std::vector<dashboard::Problem>()};
};

}  // namespace skerry::platform
