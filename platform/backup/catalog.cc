// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/catalog.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include "skerry/http/uri.h"

namespace skerry::platform::backup {
namespace {

bool is_backup_name(std::string name) {
  std::ranges::replace_if(name, [](char c) { return c >= '0' && c <= '9'; }, '0');
  return name == "00000000T000000.000Z";
}

}  // namespace

std::string backup_name(std::string taken_at) {
  std::erase_if(taken_at, [](char c) { return c == '-' || c == ':'; });
  return taken_at;
}

Listed listed(std::string name, const Manifest& manifest) {
  Listed backup{.name = std::move(name),
                .taken_at = manifest.taken_at,
                .source = manifest.source,
                .bytes = manifest.bytes(),
                .data_id = manifest.data_id.value_or(""),
                .lineage = manifest.lineage.value_or(Lineage()),
                .sizes = sizes_of(manifest)};
  for (const std::string& warning : manifest.warnings) {
    if (warning.contains(kFlawMark))
      backup.flawed.insert(http::percent_encode(warning.substr(0, warning.find(kFlawMark))));
  }
  return backup;
}

Result<std::vector<Listed>> list_backups(const Path& directory) {
  Result<std::vector<std::string>> names = names_in(directory);
  if (!names) return fail(std::move(names));
  std::vector<Listed> backups;
  for (const std::string& name : *names) {
    if (!is_backup_name(name)) continue;
    const Result<Manifest> manifest = read_manifest(directory / name);
    backups.push_back(manifest ? listed(name, *manifest) : Listed{.name = name, .problem = manifest.error().message()});
  }
  return backups;
}

Result<Listed> choose_newest(const std::vector<Listed>& backups, const std::string& place) {
  std::map<std::string, std::string> newest;
  for (const Listed& backup : backups) {
    for (const std::string& origin : backup.lineage.origins) newest.erase(origin + backup.host);
    if (!backup.problem.empty()) continue;
    newest[backup.data_id + backup.source + backup.host] =
        fmt::format("{} of {}{}{} with {}", backup.name, backup.source, backup.host.empty() ? "" : " on ", backup.host,
                    mebibytes(backup.bytes));
  }
  if (newest.size() <= 1) return backups.back();
  return fail(
      Error::failed_precondition("{} holds backups of several data directories, or of one that has started anew (the "
                                 "newest of each: {}); name one that skerry backup list shows",
                                 place, fmt::format("{}", fmt::join(std::views::values(newest), ", "))));
}

Result<> check_no_loss(const std::string& name, const Lineage& lineage) {
  if (lineage.store_ids.empty() || lineage.losses.empty()) return {};
  return fail(
      Error::failed_precondition("the newest backup, {}, was taken after a loss of data ({}); name the one to restore",
                                 name, lineage.losses.front()));
}

Error damaged_backup(const std::string& name, const Error& cause) {
  return Error::data_loss("the backup {} is damaged: {}; use another copy or an older backup", name, cause.message());
}

Result<Path> choose_backup(const Path& path) {
  std::error_code ignored;
  if (std::filesystem::exists(path / kManifestFile, ignored)) return path;
  Result<std::vector<Listed>> backups = list_backups(path);
  if (!backups) return fail(std::move(backups));
  if (backups->empty()) {
    return fail(Error::not_found("{} has no {} and holds no backups; name a directory that skerry backup wrote",
                                 path.string(), kManifestFile));
  }
  Result<Listed> newest = choose_newest(*backups, path);
  if (!newest) return fail(std::move(newest));
  return path / newest->name;
}

std::vector<std::string> expired_backups(const std::vector<Listed>& backups, const Manifest& latest,
                                         Retention retention) {
  if (retention.keep == 0 && retention.keep_daily == 0) return {};
  std::vector<std::string> expired;
  std::set<std::string> days;
  std::size_t count = 0;
  Lineage kept = latest.lineage.value_or(Lineage());
  for (const Listed& backup : std::views::reverse(backups)) {
    // Backups from a time when the clock was ahead must not displace those that are taken now.
    if (!backup.is_of(latest) || backup.taken_at > latest.taken_at) continue;
    const bool ends_day = days.insert(backup.taken_at.substr(0, backup.taken_at.find('T'))).second;
    const bool is_recent = ++count <= retention.keep;
    const std::set<std::string>& ids = backup.lineage.store_ids;
    const bool has_lost_store = !std::ranges::includes(kept.store_ids, ids);
    if (kept.losses.empty()) kept.store_ids.insert(ids.begin(), ids.end());
    if (!is_recent && !has_lost_store && !(ends_day && days.size() <= retention.keep_daily))
      expired.push_back(backup.name);
  }
  return expired;
}

Result<disk::DirectoryLock> lock_backups(const Path& directory) {
  Result<disk::DirectoryLock> lock = disk::DirectoryLock::take(directory);
  if (!lock && lock.error().code() == Code::kFailedPrecondition) {
    return fail(Error::failed_precondition("another backup is being written to {} or sent; wait until it has ended",
                                           directory.string()));
  }
  if (Result<> given = lock ? adopt_owner(directory / "lock") : Result<>(); !given) return fail(std::move(given));
  return lock;
}

Result<> remove_backup(const Path& directory, const std::string& name) {
  disk::PosixDisk disk;
  Result<> done = disk.rename(directory / name, directory / kUnfinishedFolder);
  if (done) done = disk.sync_directory(directory);
  if (done) done = remove_tree(directory / kUnfinishedFolder);
  return done;
}

}  // namespace skerry::platform::backup
