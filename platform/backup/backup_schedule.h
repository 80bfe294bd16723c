// SPDX-License-Identifier: Apache-2.0
//
// Takes the backups that the project file's section `backup` asks for, each with `skerry backup` in a child process,
// and reports a failure as a problem until a backup succeeds.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "platform/backup/files.h"
#include "platform/dashboard/api_group.h"
#include "platform/supervisor/dev_settings.h"
#include "platform/supervisor/process.h"
#include "platform/terminal/terminal.h"
#include "skerry/async/sync.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::backup {

/// Except for problems(), use it on one worker.
class BackupSchedule final : public dashboard::ApiGroup {
 public:
  BackupSchedule(const DevSettings& settings, std::shared_ptr<Terminal> terminal);

  /// Begins when `started` is set, and runs until it is cancelled. Returns at once without a section `backup`.
  Task<> run(Event* started, telemetry::Metrics* metrics);
  bool owns(pid_t pid) const { return child_ != nullptr && child_->pid() == pid; }

  void add_routes(http::Routes&) override {}
  std::string subject() const override { return "the backups"; }
  Task<std::vector<dashboard::Problem>> problems() override;

 private:
  Task<> back_up();

  const std::optional<BackupEntry> entry_;
  const Path data_;
  const std::shared_ptr<Terminal> terminal_;
  std::unique_ptr<Process> child_;
  std::mutex mutex_;
  std::string failure_;  // under mutex_
  std::string flaw_;     // of the latest backup; under mutex_
};

}  // namespace skerry::platform::backup
