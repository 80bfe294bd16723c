// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/backup_schedule.h"

#include <algorithm>

#include "platform/backup/catalog.h"
#include "platform/backup/data_identity.h"
#include "platform/backup/restic.h"
#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/rfc3339.h"

namespace skerry::platform::backup {
namespace {

using schedule::internal::Moment;

constexpr std::chrono::minutes kRetryDelay{5};
constexpr std::chrono::hours kBackupTimeout{6};
constexpr std::chrono::seconds kMinBackupGrace{10};
constexpr std::chrono::hours kMaxBackupGrace{1};
// This is the running version, even after an upgrade has replaced the file.
constexpr const char* kOwnProgram = "/proc/self/exe";
// The wall clock may be set, and the machine suspended, during a wait.
constexpr std::chrono::milliseconds kClockCheckInterval = std::chrono::minutes(1);

Moment present() { return std::chrono::floor<std::chrono::milliseconds>(system_now()); }

struct LatestBackup {
  /// The beginning of 1970 if there is none. The backup that is then due reports an unreadable directory.
  Moment time;
  Path path;
};

LatestBackup find_latest_backup(const Path& directory, const Path& data) {
  LatestBackup latest;
  const Manifest own{.source = resolved(data), .data_id = read_identity(data).value_or(DataIdentity()).id};
  for (const Listed& backup : list_backups(directory).value_or(std::vector<Listed>())) {
    const std::optional<Rfc3339Time> time = parse_rfc3339(backup.taken_at);
    if (time && backup.is_of(own) && time->whole <= present())
      latest = {time->whole, resolved(directory) / backup.name};
  }
  return latest;
}

// When the next one is due, within limits.
Moment overdue_after(Moment due, const schedule::internal::Timetable& next_after) {
  if (due == Moment::max()) return due;
  return due + std::clamp<std::chrono::milliseconds>(next_after(due) - due, kMinBackupGrace, kMaxBackupGrace);
}

double unix_seconds(Moment time) { return std::chrono::duration<double>(time.time_since_epoch()).count(); }

}  // namespace

BackupSchedule::BackupSchedule(const DevSettings& settings, std::shared_ptr<Terminal> terminal)
    : settings_(settings), terminal_(std::move(terminal)) {}

Task<> BackupSchedule::run(Event* started, telemetry::Metrics* metrics) {
  if (!entry_) co_return;
  const auto next_after = co_await schedule::internal::load_timetable(entry_->schedule, entry_->zone);
  const auto find_latest = [this] { return find_latest_backup(entry_->directory.value, settings_.data); };
  LatestBackup latest = co_await blocking(find_latest);
  telemetry::Gauge last_success =
      metrics->gauge("skerry_backup_last_success_timestamp_seconds", "When the latest scheduled backup began, or 0");
  last_success.set(unix_seconds(latest.time));
  // The latest backup may not have left the machine yet. A retry only sends, so that it displaces no older backup.
  Moment sending_due = entry_->restic && !latest.path.empty() ? present() : Moment::max();
  for (Moment due = std::max(next_after(latest.time), present());;) {
    {
      const std::lock_guard lock(mutex_);
      due_ = due;
      overdue_ = overdue_after(due, next_after);
    }
    co_await started->wait();
    const Moment now = present();
    if (now >= due) {
      const Result<> done = co_await with_timeout(kBackupTimeout, back_up()).result();
      if (!done && done.error().code() == Code::kCancelled) co_return;
      due = next_after(present());
      due = std::min(due, note_outcome(done, "the backup failed", due, failure_));
      if (done) last_success.set(unix_seconds(now));
      if (done && entry_->restic) sending_due = now;
    }
    if (now >= sending_due) {
      latest = co_await blocking(find_latest);
      const Result<> done = co_await with_timeout(kBackupTimeout, send(latest.path)).result();
      if (!done && done.error().code() == Code::kCancelled) co_return;
      sending_due = note_outcome(done, "the backup was not sent", due, sending_failure_);
      // The next backup is not late by the time that a slow upload took.
      due = std::max(due, present());
    } else if (const Moment later = present(); later < due) {
      due = std::min(due, next_after(later));
      co_await sleep(std::min(std::min(due, sending_due) - later, kClockCheckInterval));
    }
  }
}

Moment BackupSchedule::note_outcome(const Result<>& done, std::string_view what, Moment next_backup,
                                    std::string& failure) {
  const Moment retry = done ? Moment::max() : present() + kRetryDelay;
  if (!done) terminal_->say(fmt::format("warning: {}: {}", what, done.error().message()));
  const std::lock_guard lock(mutex_);
  failure = done ? ""
                 : fmt::format("{} (next attempt at {})", done.error().message(),
                               format_rfc3339<std::chrono::seconds>(std::min(retry, next_backup)));
  return retry;
}

Task<> BackupSchedule::back_up() {
  ProcessOptions command{
      .program = kOwnProgram,
      .arguments = {"backup", entry_->directory.value, "--data", settings_.data, "--keep", std::to_string(entry_->keep),
                    "--keep-daily", std::to_string(entry_->keep_daily)},
      .environment = {}};
  if (entry_->partial) command.arguments.emplace_back("--partial");
  std::string flaw = co_await run_child(std::move(command));
  const std::lock_guard lock(mutex_);
  flaw_ = std::move(flaw);
}

Task<> BackupSchedule::send(Path backup) {
  const ResticOptions options = co_await blocking([this] { return restic_options(settings_); });
  ProcessOptions command{
      .program = kOwnProgram,
      .arguments = {"backup", "send", backup, "--stall-timeout", duration_setting_text(options.stall_timeout)},
      .environment = options.variables,
      .working_directory = options.folder};
  if (const std::uint16_t keep = entry_->restic->keep.value_or(entry_->keep); keep > 0) {
    const std::uint16_t days = entry_->restic->keep_daily.value_or(entry_->keep_daily);
    command.arguments.insert(command.arguments.end(),
                             {"--keep", std::to_string(keep), "--keep-daily", std::to_string(days)});
  }
  (void)co_await run_child(std::move(command));
}

Task<std::string> BackupSchedule::run_child(ProcessOptions command) {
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
  if (exit.clean() || last_line.contains(kIncompleteText)) co_return std::move(flaw);
  if (exit.signal != 0 || last_line.empty()) last_line = "skerry backup " + exit.to_string();
  co_return Error(Code::kInternal, last_line);
}

Task<std::vector<dashboard::Problem>> BackupSchedule::problems() {
  std::vector<dashboard::Problem> found;
  const std::lock_guard lock(mutex_);
  if (!failure_.empty()) {
    found.push_back({.id = "backup/failed",
                     .title = "The latest backup failed",
                     .cause = failure_,
                     .link = "#/logs?level=warning",
                     .link_text = "Show warnings"});
  } else if (!flaw_.empty()) {
    found.push_back({.id = "backup/flawed", .title = "The latest backup lacks a good copy of a file", .cause = flaw_});
  }
  if (!sending_failure_.empty()) {
    found.push_back({.id = "backup/unsent",
                     .title = "Sending the latest backup to the repository failed",
                     .cause = sending_failure_,
                     .link = "#/logs?level=warning",
                     .link_text = "Show warnings"});
  }
  if (failure_.empty() && sending_failure_.empty() && present() > overdue_) {
    found.push_back({.id = "backup/overdue",
                     .title = "A backup is overdue",
                     .cause = fmt::format("the one that was due at {} is not complete yet; look for a slow disk or "
                                          "repository, or for a service that holds up the start",
                                          format_rfc3339<std::chrono::seconds>(due_))});
  }
  co_return found;
}

}  // namespace skerry::platform::backup
