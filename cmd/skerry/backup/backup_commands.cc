// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/backup/backup_commands.h"

#include <CLI/CLI.hpp>

#include <algorithm>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/backup/data_identity.h"
#include "platform/backup/log_snapshot.h"
#include "platform/backup/restore.h"
#include "platform/backup/saved_releases.h"
#include "platform/backup/verify.h"
#include "platform/hosting/endpoints_file.h"
#include "platform/settings/setting_types.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {
namespace {

namespace backup = platform::backup;

/// Prints the warnings, and returns "registry, broker, 6 databases, 4.2 MiB".
std::string report_contents(const backup::Manifest& manifest) {
  for (const std::string& warning : manifest.warnings) print_to(stderr, "warning: {}\n", warning);
  const auto databases = std::ranges::count(manifest.entries, backup::Kind::kDatabase, &backup::Entry::kind);
  return fmt::format("{}{}{} database{}, {}", manifest.has(backup::kRegistryFolder) ? "registry, " : "",
                     manifest.has(backup::kBrokerLogFolder) ? "broker, " : "", databases, databases == 1 ? "" : "s",
                     backup::mebibytes(manifest.bytes()));
}

}  // namespace

BackupCommands::BackupCommands(CLI::App& app)
    : backup_(app.add_subcommand("backup", "Back up the registry, the broker and the SQLite databases of a system")),
      restore_(app.add_subcommand("restore", "Create a data directory from a backup")),
      confirm_(app.add_subcommand("confirm", "Accept the change of a store or a release that a system has refused")),
      data_(platform::kDefaultDataDirectory),
      lock_timeout_(platform::duration_setting_text(options_.lock_timeout)) {
  backup_->require_subcommand(0, 1);
  CLI::Option* directory =
      backup_->add_option("DIRECTORY", path_, "Where the backups go, each into a folder of its own");
  backup_->add_option("--data", data_, "The data directory; its system may be running")->capture_default_str();
  backup_->add_option("--keep", options_.retention.keep, "Afterwards, delete all but this many of the newest backups")
      ->check(CLI::Range(1, UINT16_MAX));
  backup_->add_option("--keep-daily", options_.retention.keep_daily, "Also keep the last backup of this many days");
  backup_->add_option("--include", options_.include, "A file or folder outside the data directory; repeatable")
      ->check(CLI::ExistingPath)
      ->allow_extra_args(false);
  backup_->add_flag("--partial", options_.partial, "Back up although a database or the broker is external");
  backup_->add_option("--lock-timeout", lock_timeout_, "How long to try while a transaction is in the way")
      ->capture_default_str();
  CLI::App* listing =
      backup_->add_subcommand("list", "List the backups in a directory, oldest first")->excludes(directory);
  listing->add_option("DIRECTORY", path_, "The directory of the backups")->required();
  listing->add_flag("--json", json_, "Print JSON");
  CLI::App* verify =
      backup_->add_subcommand("verify", "Check a backup's checksums, and open its stores")->excludes(directory);
  for (CLI::App* command : {verify, restore_})
    command->add_option("BACKUP", path_, "A backup, or a directory of backups for its newest")->required();
  restore_->add_option("--data", data_, "The data directory, which must be missing or empty")->capture_default_str();
  confirm_->add_option("--data", data_, "The data directory; its system may be running")->capture_default_str();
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
  if (path_.empty()) return fail(Error::invalid_argument("name the directory of the backups; see --help"));
  if (data_.empty()) return fail(Error::invalid_argument("--data: expected a directory"));
  if (backup_->got_subcommand("list")) return list();
  return restore_->parsed() || backup_->got_subcommand("verify") ? verify_or_restore() : take();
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
                  taken->path.string(), report_contents(taken->manifest), taken->manifest.pause_ms);
  for (const std::string& name : taken->removed) output += fmt::format("removed the expired backup {}\n", name);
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

Result<std::string> BackupCommands::list() const {
  Result<std::vector<backup::Listed>> backups = backup::list_backups(path_);
  if (!backups) return fail(std::move(backups));
  if (json_) return to_json(*backups) + "\n";
  TextTable table({"BACKUP", "SIZE", "DATA DIRECTORY", "DATA ID"});
  for (const backup::Listed& one : *backups) {
    if (!one.problem.empty()) print_to(stderr, "warning: {}: {}\n", one.name, one.problem);
    table.add({one.name, one.problem.empty() ? backup::mebibytes(one.bytes) : "unreadable", one.source, one.data_id});
  }
  return table.empty() ? fmt::format("{} holds no backups\n", path_) : table.text();
}

Result<std::string> BackupCommands::verify_or_restore() const {
  Result<backup::Path> chosen = backup::choose_backup(path_);
  if (!chosen) return fail(std::move(chosen));
  const std::string name = chosen->string();
  if (restore_->parsed() && name != path_) {
    const backup::Manifest newest = backup::read_manifest(*chosen).value_or(backup::Manifest());
    if (newest.is_guarded() && newest.has_losses()) {
      return fail(Error::failed_precondition(
          "the newest backup, {}, was taken after a loss of data ({}); name the one to restore", name,
          newest.lineage->losses.front()));
    }
  }
  Result<backup::Manifest> manifest =
      restore_->parsed() ? backup::restore_backup(*chosen, data_) : backup::verify_backup(*chosen);
  if (!manifest && manifest.error().code() == Code::kDataLoss) {
    return fail(Error::data_loss("the backup {} is damaged: {}; use another copy or an older backup", name,
                                 manifest.error().message()));
  }
  if (!manifest) return fail(std::move(manifest));
  // The data of such a backup is still worth restoring.
  if (Result<> starts = backup::check_releases(*chosen, *manifest); !starts) {
    if (!restore_->parsed()) return fail(std::move(starts).error().annotate(name));
    manifest->warnings.push_back(starts.error().message());
  }
  if (manifest->is_guarded() && manifest->has_losses() && !restore_->parsed()) {
    return fail(Error::failed_precondition("{} was taken after a loss of data ({}); use an older backup", name,
                                           manifest->lineage->losses.front()));
  }
  const std::string contents = report_contents(*manifest);
  if (!restore_->parsed()) return fmt::format("{} is intact ({})\n", name, contents);
  const Result<> finished = backup::check_restore_finished(data_);
  return fmt::format("restored the state of {} into {} ({})\n{}", manifest->taken_at, data_, contents,
                     finished ? "" : "before you start the system: " + finished.error().message() + "\n");
}

}  // namespace skerry::cmd
