// SPDX-License-Identifier: Apache-2.0
//
// Takes the backups that the project file's section `backup` asks for, and sends them to its repository, each in a
// child process. A failure is a problem until that step succeeds, and so is a backup that is overdue.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "platform/backup/files.h"
#include "platform/child/process.h"
#include "platform/dashboard/api_group.h"
#include "platform/supervisor/dev_settings.h"
#include "platform/terminal/terminal.h"
#include "skerry/async/sync.h"
#include "skerry/schedule/internal/timetable.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::backup {

/// Except for problems(), use it on one worker.
class BackupSchedule final : public dashboard::ApiGroup {
 public:
  BackupSchedule(const DevSettings& settings, std::shared_ptr<Terminal> terminal);

  /// Begins when `started` is set, and runs until it is cancelled. Returns at once without a section `backup`.
  Task<> run(Event* started, telemetry::Metrics* metrics);

  void add_routes(http::Routes&) override {}
  std::string subject() const override { return "the backups"; }
  Task<std::vector<dashboard::Problem>> problems() override;

 private:
  using Moment = schedule::internal::Moment;

  Task<> back_up();
  Task<> send(Path backup);
  /// Returns the last warning about a flawed file, or the empty text.
  Task<std::string> run_child(ProcessOptions command);
  /// Returns when to try again, or Moment::max().
  Moment note_outcome(const Result<>& done, std::string_view what, Moment next_backup, std::string& failure);

  const DevSettings settings_;
  const std::optional<BackupEntry>& entry_ = settings_.project.backup;
  const std::shared_ptr<Terminal> terminal_;
  std::unique_ptr<Process> child_;
  std::mutex mutex_;
  // All under mutex_.
  std::string failure_;
  std::string sending_failure_;
  /// Of the latest backup.
  std::string flaw_;
  /// Of the backup that is awaited or under way.
  Moment due_ = Moment::max();
  Moment overdue_ = Moment::max();
};

}  // namespace skerry::platform::backup
