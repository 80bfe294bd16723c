// SPDX-License-Identifier: Apache-2.0
//
// ReleaseManager keeps the releases of all services, and serves their routes (docs/reference/dashboard-api.md). It
// refuses what cannot work before anything changes, starts the rollouts, and cleans up after a crash.
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "platform/dashboard/api_group.h"
#include "platform/release/rollout.h"

namespace skerry::platform::release {

class ReleaseManager final : public dashboard::ApiGroup {
 public:
  /// Create it on the supervisor's worker. The supervisor must outlive the dashboard's last request.
  ReleaseManager(Supervisor& supervisor, std::shared_ptr<Terminal> terminal);

  /// Tells the supervisor which programs to run. Call it between Supervisor::plan() and run().
  Task<> load(Endpoints endpoints, std::string query_token);
  /// Lets the releases apply under the new paths. Call it after Supervisor::apply(), without suspending in between.
  Task<> follow(std::vector<MovedProgram> moved);
  /// Runs the rollouts until cancelled.
  Task<> run();

  /// By service, a checksum of the program or folder that it runs, with the release's variables. Equal versions have
  /// the same on every host. Empty on a single host, and until the programs have been read. Only on the supervisor's
  /// worker.
  const std::map<std::string, std::string>& checksums() const { return checksums_; }

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the releases"; }
  Task<std::vector<dashboard::Problem>> problems() override;

 private:
  struct Entry {
    Ledger ledger;
    std::shared_ptr<Rollout> rollout;
    /// Whether the disk has yet to take the outcome of the latest rollout.
    bool is_unsaved = false;
    /// The checksum of the project file's program, and the size and time of the file that it was read from.
    std::string own_sha256;
    std::pair<std::uintmax_t, std::filesystem::file_time_type> own_stamp;
    /// files_written_in_folders(), and when to call that again.
    std::vector<std::string> written_files;
    std::chrono::steady_clock::time_point next_look;
    /// The lock of all hosts, during a release.
    std::shared_ptr<const void> turn;
    /// A release of a folder, and its folder_checksum().
    std::pair<std::uint32_t, std::string> folder_sha256;
  };

  Task<> serve(Scope& scope);
  Task<> follow_checksums();
  Task<std::map<std::string, std::string>> read_checksums();
  Task<> look_into_folders(Entry* entry);
  Task<> clean_up(Entry* entry);
  Task<http::Response> answer_change(http::Request request, bool is_rollback);
  Task<AllReleases> list();
  Task<ServiceReleases> show(std::string name);
  Task<ServiceReleases> release(std::string name, ReleaseRequest request, std::string actor);
  Task<ServiceReleases> roll_back(std::string name, RollbackRequest request, std::string actor);
  Task<ServiceReleases> promote(std::string name, std::string actor);
  /// Refuses gates that cannot work, and keeps the smoke test.
  Task<> prepare_gates(std::string name, const ReleaseRequest* request);
  /// Marks the service as releasing, unless something speaks against a rollout.
  Result<SupervisedService*> reserve(const std::string& name);
  Task<Ledger> store(SupervisedService* service, Ledger ledger, ReleaseRequest* request, std::string actor);
  /// Finds a missing library before anything has changed. Returns whether to run the migrations beforehand.
  Task<bool> examine(SupervisedService* service, ProcessOptions program, std::string source);
  Task<> begin(SupervisedService* service, Ledger ledger, std::uint32_t to, ReleaseRequest request);
  Task<> carry_out(SupervisedService* service, Entry* entry);
  Task<std::string> own_checksum(Entry* entry);
  Task<std::vector<dashboard::Problem>> find_problems();
  Entry& entry_of(const std::string& service);

  RolloutContext context_;
  Worker& worker_;
  /// By service. None is ever removed.
  std::map<std::string, Entry> entries_;
  std::map<std::string, std::string> checksums_;
  /// Set while run() runs.
  Scope* scope_ = nullptr;
};

}  // namespace skerry::platform::release
