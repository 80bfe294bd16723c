// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/backup_schedule.h"

#include <algorithm>

#include "platform/backup/catalog.h"
#include "platform/backup/data_identity.h"
#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/schedule/internal/timetable.h"

namespace skerry::platform::backup {
namespace {

using schedule::internal::Moment;

constexpr std::chrono::minutes kRetryDelay{5};
constexpr std::chrono::hours kBackupTimeout{6};
// The wall clock may be set, and the machine suspended, during a wait.
constexpr std::chrono::milliseconds kClockCheckInterval = std::chrono::minutes(1);

Moment present() { return std::chrono::floor<std::chrono::milliseconds>(system_now()); }

// The beginning of 1970 if there is none. The backup that is then due reports an unreadable directory.
Moment time_of_latest(const Path& directory, const Path& data) {
  Moment latest;
  const Manifest own{.source = resolved(data), .data_id = read_identity(data).value_or(DataIdentity()).id};
  for (const Listed& backup : list_backups(directory).value_or(std::vector<Listed>())) {
    const std::optional<Rfc3339Time> time = parse_rfc3339(backup.taken_at);
    if (time && backup.is_of(own) && time->whole <= present()) latest = time->whole;
  }
  return latest;
}

double unix_seconds(Moment time) { return std::chrono::duration<double>(time.time_since_epoch()).count(); }

}  // namespace

BackupSchedule::BackupSchedule(const DevSettings& settings, std::shared_ptr<Terminal> terminal)
    : entry_(settings.project.backup), data_(settings.data), terminal_(std::move(terminal)) {}

Task<> BackupSchedule::run(Event* started, telemetry::Metrics* metrics) {
  if (!entry_) co_return;
  const auto next_after = co_await schedule::internal::load_timetable(entry_->schedule, entry_->zone);
  const auto find_latest = [this] { return time_of_latest(entry_->directory.value, data_); };
  const Moment latest = co_await blocking(find_latest);
  telemetry::Gauge last_success =
      metrics->gauge("skerry_backup_last_success_timestamp_seconds", "When the latest scheduled backup began, or 0");
  last_success.set(unix_seconds(latest));
  co_await started->wait();
  for (Moment due = next_after(latest);;) {
    const Moment now = present();
    if (now < due) {
      due = std::min(due, next_after(now));
      co_await sleep(std::min(due - now, kClockCheckInterval));
      continue;
    }
    const Result<> done = co_await with_timeout(kBackupTimeout, back_up()).result();
    if (!done && done.error().code() == Code::kCancelled) co_return;
    due = next_after(present());
    if (done) {
      last_success.set(unix_seconds(now));
    } else {
      due = std::min<Moment>(due, present() + kRetryDelay);
      terminal_->say("warning: the backup failed: " + done.error().message());
    }
    const std::lock_guard lock(mutex_);
    failure_ = done ? ""
                    : fmt::format("{} (next attempt at {})", done.error().message(),
                                  format_rfc3339<std::chrono::seconds>(due));
  }
}

Task<> BackupSchedule::back_up() {
  // This is the running version, even after an upgrade has replaced the file.
  ProcessOptions command{
      .program = "/proc/self/exe",
      .arguments = {"backup", entry_->directory.value, "--data", data_, "--keep", std::to_string(entry_->keep),
                    "--keep-daily", std::to_string(entry_->keep_daily)},
      .environment = {}};
  if (entry_->partial) command.arguments.emplace_back("--partial");
  child_ = co_await Process::start(command);
  const Defer end([this] { child_.reset(); });
  co_await child_->started();
  std::string last_line;
  std::string flaw;
  while (std::optional<std::string> line = co_await child_->read_line()) {
    terminal_->say(*line);
    if (line->contains(kFlawMark)) flaw = line->substr(line->find(' ') + 1);
    last_line = *std::move(line);
  }
  const ProcessExit exit = co_await child_->wait();
  if (exit.clean() || last_line.contains(kIncompleteText)) {
    const std::lock_guard lock(mutex_);
    flaw_ = std::move(flaw);
    co_return;
  }
  if (exit.signal != 0 || last_line.empty()) last_line = "skerry backup " + exit.to_string();
  co_await Error(Code::kInternal, last_line);
}

Task<std::vector<dashboard::Problem>> BackupSchedule::problems() {
  std::vector<dashboard::Problem> found;
  if (const std::lock_guard lock(mutex_); !failure_.empty()) {
    found.push_back({.id = "backup/failed",
                     .title = "The latest backup failed",
                     .cause = failure_,
                     .link = "#/logs?level=warning",
                     .link_text = "Show warnings"});
  } else if (!flaw_.empty()) {
    found.push_back({.id = "backup/flawed", .title = "The latest backup lacks a good copy of a file", .cause = flaw_});
  }
  co_return found;
}

}  // namespace skerry::platform::backup
