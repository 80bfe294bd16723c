// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/backup/backup_commands.h"

#include <CLI/CLI.hpp>

#include <algorithm>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/backup/data_identity.h"
#include "platform/backup/log_snapshot.h"
#include "platform/backup/repository.h"
#include "platform/backup/restore.h"
#include "platform/hosting/endpoints_file.h"
#include "platform/settings/setting_types.h"
#include "skerry/async/runtime.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {
namespace {

namespace backup = platform::backup;

constexpr const char* kBackupNotes = R"(
A backup holds the SQLite databases, the broker, the registry and the releases from one moment, and then the
services' other files. It has no telemetry.
- A damaged database of a service fails the backup. So do another backup that writes to the same directory,
  and a disk without room for the data and 64 MiB more. Older backups stay.
- Any other damaged database, and a file that changes during five attempts to copy it, is saved with a
  warning. The newest backup with a good copy of it stays.
- Nothing is deleted without --keep or --keep-daily, and never before the new backup is verified. Days are
  in UTC, and count only if they have a backup. Backups of other data, and those that you have renamed,
  stay.
- After a store is lost, the backups that have it stay until skerry confirm, and the newest until you delete
  it. If a service's data shrinks to less than a quarter, the backup before that stays until it has grown
  again.
- Writes wait while the databases are locked. After 0.4 s the backup lets them go on and tries again. If it
  hangs meanwhile, it is killed after 4 s. A database without a write-ahead log waits for its whole copy.
- A backup has at most 500,000 files. What root saves gets the owner of the directory.
The exit code is 2 for a mistake in the command line, and 1 for a failure.)";
constexpr const char* kVerifyNotes = R"(
It compares the checksums, runs SQLite's quick_check, and opens the registry and the broker's log. It also
fails if the program of a current release is missing, or the backup was taken after an unconfirmed loss.)";
constexpr const char* kSendNotes = R"(
It needs restic 0.14 or later, and a repository that restic init has created. It checks the repository's
structure after the upload, but does not read the data back, as restic check --read-data does.
- Only snapshots that this host has sent of the same data expire. Where the host name keeps changing, set
  RESTIC_HOST. Remove the snapshots of a host that is gone with restic forget. Space is freed at most once
  an hour.
- The lock of a restic that was killed on this machine is removed. That of a lost machine lapses after 30
  minutes.)";
constexpr const char* kRestoreNotes = R"(
It verifies the backup first, and never chooses an older one for you. It asks for a name if there are
backups of different data. Use the version of skerry that took the backup, or a newer one.
- It writes only to the data directory: /srv/todo.db comes back as elsewhere/srv/todo.db. The system does
  not start until you have moved such files to their places, or after a restore that was killed.
- The retention of events begins anew at the next start.
- With --restic, it only reads the repository, and ignores its locks.)";
constexpr const char* kConfirmNotes = R"(
It accepts exactly the changes that were last refused, once. Afterwards, start the system again or run
skerry ctl apply. To rename a service and keep its data, set its data_name instead.)";

/// Prints the warnings, and returns "registry, broker, 6 databases, 4.2 MiB".
std::string report_contents(const backup::Manifest& manifest, std::string_view when = " (when the backup was taken)") {
  for (const std::string& warning : manifest.warnings) print_to(stderr, "warning: {}{}\n", warning, when);
  const auto databases = std::ranges::count(manifest.entries, backup::Kind::kDatabase, &backup::Entry::kind);
  return fmt::format("{}{}{} database{}, {}", manifest.has(backup::kRegistryFolder) ? "registry, " : "",
                     manifest.has(backup::kBrokerLogFolder) ? "broker, " : "", databases, databases == 1 ? "" : "s",
                     backup::mebibytes(manifest.bytes()));
}

/// Prints the warnings, and returns a line for each backup.
std::string report_expiry(const backup::Expiry& expiry, std::string_view place) {
  for (const std::string& warning : expiry.warnings) print_to(stderr, "warning: {}\n", warning);
  std::string output;
  for (const std::string& name : expiry.removed)
    output += fmt::format("removed the expired backup {}{}\n", name, place);
  return output;
}

template <class T, class... Parameters, class... Arguments>
Result<T> with_restic(const Result<backup::Restic>& restic, Task<T> (*call)(backup::Restic, Parameters...),
                      const Arguments&... arguments) {
  if (!restic) return fail(restic.error());
  Runtime runtime({.workers = 1});
  return runtime.run([&] { return call(*restic, arguments...); });
}

}  // namespace

BackupCommands::BackupCommands(CLI::App& app)
    : backup_(app.add_subcommand("backup", "Back up the registry, the broker and the SQLite databases of a system")),
      restore_(app.add_subcommand("restore", "Create a data directory from a backup")),
      confirm_(app.add_subcommand("confirm", "Accept the change of a store or a release that a system has refused")),
      data_(platform::kDefaultDataDirectory),
      lock_timeout_(platform::duration_setting_text(options_.lock_timeout)),
      stall_timeout_(platform::duration_setting_text(platform::kResticStallTimeout)) {
  backup_->require_subcommand(0, 1);
  CLI::Option* directory =
      backup_->add_option("DIRECTORY", path_, "Where the backups go, each into a folder of its own");
  backup_->add_option("--data", data_, "The data directory; its system may be running")->capture_default_str();
  backup_->add_option("--include", options_.include, "A file or folder outside the data directory; repeatable")
      ->check(CLI::ExistingPath)
      ->allow_extra_args(false);
  backup_
      ->add_option("--exclude", options_.exclude, "A pattern for files to leave out, as in backup.exclude; repeatable")
      ->allow_extra_args(false);
  backup_->add_flag("--partial", options_.partial, "Back up although a database or the broker is external");
  backup_->add_option("--lock-timeout", lock_timeout_, "How long to try while a transaction is in the way")
      ->capture_default_str();
  CLI::App* listing =
      backup_->add_subcommand("list", "List the backups in a directory, oldest first")->excludes(directory);
  listing->add_option("DIRECTORY", path_, "The directory of the backups");
  listing->add_flag("--json", json_, "Print JSON");
  CLI::App* verify =
      backup_->add_subcommand("verify", "Check a backup's checksums, and open its stores")->excludes(directory);
  CLI::App* send =
      backup_->add_subcommand("send", "Send a backup to the repository in RESTIC_REPOSITORY")->excludes(directory);
  CLI::App* prune = backup_->add_subcommand("prune", "Delete older backups without taking one")->excludes(directory);
  for (CLI::App* command : {verify, send, prune})
    command->add_option("BACKUP", path_, "A backup, or a directory of backups for its newest")->required();
  restore_->add_option("BACKUP", path_, "A backup, or a directory of backups for its newest; with --restic, a name");
  for (CLI::App* command : {backup_, send, prune}) {
    command->add_option("--keep", options_.retention.keep, "Afterwards, delete all but this many of the newest backups")
        ->check(CLI::Range(1, UINT16_MAX))
        ->required(command == prune);
    command->add_option("--keep-daily", options_.retention.keep_daily, "Also keep the last backup of this many days");
  }
  listing->add_flag("--restic", uses_restic_, "Use the repository in RESTIC_REPOSITORY")->excludes("DIRECTORY");
  restore_->add_flag("--restic", uses_restic_, "Use the repository in RESTIC_REPOSITORY");
  for (CLI::App* command : {listing, send, restore_}) {
    command->add_option("--stall-timeout", stall_timeout_, "How long restic may make no progress")
        ->capture_default_str();
  }
  restore_->add_option("--data", data_, "The data directory, which must be missing or empty")->capture_default_str();
  confirm_->add_option("--data", data_, "The data directory; its system may be running")->capture_default_str();
  // A subcommand would inherit a footer that is set before it is added.
  backup_->footer(kBackupNotes);
  verify->footer(kVerifyNotes);
  send->footer(kSendNotes);
  restore_->footer(kRestoreNotes);
  confirm_->footer(kConfirmNotes);
}

std::optional<int> BackupCommands::run() const {
  const CLI::App* command = backup_->parsed() ? backup_ : restore_;
  if (confirm_->parsed()) command = confirm_;
  if (!command->parsed()) return std::nullopt;
  const Result<std::string> output = dispatch();
  if (output) return print_to(stdout, "{}", *output) ? 0 : 1;
  print_to(stderr, "skerry {}: {}\n", command->get_name(), output.error().message());
  return output.error().code() == Code::kInvalidArgument ? 2 : 1;
}

Result<std::string> BackupCommands::dispatch() const {
  if (confirm_->parsed()) return confirm();
  if (path_.empty() && !uses_restic_)
    return fail(Error::invalid_argument("name the directory of the backups; see --help"));
  if (data_.empty()) return fail(Error::invalid_argument("--data: expected a directory"));
  if (backup_->got_subcommand("list")) return list();
  if (backup_->got_subcommand("verify")) return verify();
  if (backup_->got_subcommand("send")) return send();
  if (backup_->got_subcommand("prune")) return prune();
  return restore_->parsed() ? restore() : take();
}

Result<std::string> BackupCommands::take() const {
  auto timeout = platform::parse_duration_setting(lock_timeout_);
  if (!timeout) return fail(std::move(timeout).error().annotate("--lock-timeout"));
  backup::BackupOptions options = options_;
  options.data = data_;
  options.directory = path_;
  options.lock_timeout = *timeout;
  Result<backup::TakenBackup> taken = backup::take_backup(options);
  if (!taken) return fail(std::move(taken));
  std::string output =
      fmt::format("saved {}{} ({}); writes paused for {} ms\n", taken->manifest.has_losses() ? "" : "and verified ",
                  taken->path.string(), report_contents(taken->manifest, ""), taken->manifest.pause_ms);
  output += report_expiry({.removed = taken->removed}, "");
  if (taken->manifest.is_guarded() && taken->manifest.has_losses()) {
    return fail(Error::failed_precondition("{}{}", output, backup::kIncompleteText));
  }
  return output;
}

Result<std::string> BackupCommands::confirm() const {
  Result<backup::Changes> changes = backup::confirm_changes(data_);
  if (!changes) return fail(std::move(changes));
  std::string output;
  for (const std::string& change : *changes) output += fmt::format("confirmed: {}\n", change);
  return output + "repeat the command that was refused; what applies by itself does so within seconds\n";
}

Result<backup::Restic> BackupCommands::find_restic() const {
  auto timeout = platform::parse_duration_setting(stall_timeout_);
  if (!timeout) return fail(std::move(timeout).error().annotate("--stall-timeout"));
  if (*timeout < std::chrono::seconds(1)) return fail(Error::invalid_argument("--stall-timeout: expected at least 1s"));
  return backup::Restic::find({.variables = platform::this_environment(), .stall_timeout = *timeout});
}

Result<std::string> BackupCommands::send() const {
  const Result<backup::Restic> restic = find_restic();
  Result<backup::SentBackup> sent = with_restic(restic, backup::send_backup, path_, options_.retention);
  if (!sent) return fail(std::move(sent));
  return fmt::format("sent {} to {}\n{}", sent->name, restic->name(),
                     report_expiry(sent->expiry, " from the repository"));
}

Result<std::string> BackupCommands::prune() const {
  Result<backup::Expiry> expiry = backup::prune_backups(path_, options_.retention);
  if (!expiry) return fail(std::move(expiry));
  return report_expiry(*expiry, "") + (expiry->removed.empty() ? "no backup has expired\n" : "");
}

Result<std::string> BackupCommands::list() const {
  Result<std::vector<backup::Listed>> backups =
      uses_restic_ ? with_restic(find_restic(), backup::list_sent_backups) : backup::list_backups(path_);
  if (!backups) return fail(std::move(backups));
  if (json_) return to_json(*backups) + "\n";
  std::vector<std::string> titles{"BACKUP", "SIZE", "DATA DIRECTORY", "DATA ID"};
  if (uses_restic_) titles.insert(titles.end(), {"HOST", "SNAPSHOT"});
  TextTable table(titles);
  for (const backup::Listed& one : *backups) {
    if (!one.problem.empty()) print_to(stderr, "warning: {}: {}\n", one.name, one.problem);
    const std::string size = one.problem.empty() ? backup::mebibytes(one.bytes) : "unreadable";
    std::vector<std::string> row{one.name, size, one.source, one.data_id};
    if (uses_restic_) row.insert(row.end(), {one.host, one.snapshot.substr(0, backup::kShortSnapshotIdBytes)});
    table.add(std::move(row));
  }
  return table.empty() ? fmt::format("{} holds no backups\n", uses_restic_ ? "the repository" : path_) : table.text();
}

Result<std::string> BackupCommands::verify() const {
  Result<backup::Path> chosen = backup::choose_backup(path_);
  if (!chosen) return fail(std::move(chosen));
  Result<backup::Manifest> manifest = backup::verify_for_restore(*chosen);
  if (!manifest) return fail(std::move(manifest));
  return fmt::format("{} is intact ({})\n", chosen->string(), report_contents(*manifest));
}

Result<std::string> BackupCommands::restore() const {
  Result<backup::Manifest> manifest = uses_restic_
                                          ? with_restic(find_restic(), backup::restore_sent_backup, path_, data_)
                                          : backup::restore_from_folder(path_, data_);
  if (!manifest) return fail(std::move(manifest));
  const std::string contents = report_contents(*manifest);
  const Result<> finished = backup::check_restore_finished(data_);
  return fmt::format("restored the state of {} into {} ({})\n{}", manifest->taken_at, data_, contents,
                     finished ? "" : "before you start the system: " + finished.error().message() + "\n");
}

}  // namespace skerry::cmd
