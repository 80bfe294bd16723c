// SPDX-License-Identifier: Apache-2.0
//
// DataGuard compares the stores and releases that settings lead to with those that the system has last run on, before
// any service gets those settings. A change that leaves data behind waits for `skerry confirm`.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "platform/backup/data_identity.h"
#include "platform/dashboard/api_group.h"
#include "platform/release/ledger.h"
#include "platform/terminal/terminal.h"
#include "skerry/async/live.h"
#include "skerry/async/sync.h"

namespace skerry::platform {

/// Any worker may use it.
class DataGuard final : public dashboard::ApiGroup {
 public:
  /// Settings that have passed check().
  struct Checked {
    std::shared_ptr<const DevSettings> settings;
    backup::StoreMap stores = {};
    release::ProgramChanges programs = {};
    /// The changes that pass without a confirmation, and those that need one.
    backup::Changes tolerated = {};
    backup::Changes guarded = {};
  };

  explicit DataGuard(std::shared_ptr<Terminal> terminal) : terminal_(std::move(terminal)) {}

  /// Call it when the data directory is locked, before anything starts. It also refuses an unfinished restore. A new
  /// directory that it refuses can still be restored into.
  Task<> open(const DevSettings* settings);
  /// FAILED_PRECONDITION names the changes, and says how to confirm them.
  Task<Checked> check(const DevSettings* next);
  /// Call it once the settings are in force. It uses the confirmation up.
  Task<> record(Checked checked);
  /// Both of these, and the list of stores for backups.
  Task<> admit(const DevSettings* next);

  /// Fails while a loss of the service's data is unconfirmed, because its program would start afresh.
  Task<> admit_start(std::string service);

  /// Records the stores that the running system has created, and reports those that it has lost.
  Task<> look();
  /// Keeps looking from when `started` is set until it is cancelled.
  Task<> run(Event* started);
  /// Set by run() once the stores of the started system have their ids.
  Event* has_looked() { return &has_looked_; }

  void add_routes(http::Routes&) override {}
  std::string subject() const override { return "the data"; }
  Task<std::vector<dashboard::Problem>> problems() override;

 private:
  Task<> identify_servers(Checked* checked);
  Task<> look_for_absent_databases();
  // These block, and need the mutex.
  void find_changes(Checked& checked) const;
  void accept(Checked checked, bool spends_notes);
  void look_now();

  const std::shared_ptr<Terminal> terminal_;
  Event has_looked_;
  Mutex mutex_;
  std::shared_ptr<const DevSettings> settings_;
  backup::DataIdentity identity_;
  /// No system has run in the directory.
  bool is_new_ = false;
  /// A sentence, if the new directory has backups, or may have some.
  std::string unrestored_;
  bool has_started_ = false;
  bool is_saved_ = true;
  /// What look() has found, or empty.
  const Live<std::string> loss_{std::string()};
};

}  // namespace skerry::platform
