// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/catalog.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include "skerry/disk/posix_disk.h"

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

Result<std::vector<Listed>> list_backups(const Path& directory) {
  Result<std::vector<std::string>> names = names_in(directory);
  if (!names) return fail(std::move(names));
  std::vector<Listed> backups;
  for (const std::string& name : *names) {
    if (!is_backup_name(name)) continue;
    const Result<Manifest> manifest = read_manifest(directory / name);
    backups.push_back(manifest ? Listed{name, manifest->taken_at, manifest->source, manifest->bytes(), "",
                                        manifest->data_id.value_or(""), manifest->lineage.value_or(Lineage())}
                               : Listed{.name = name, .problem = manifest.error().message()});
  }
  return backups;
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
  std::map<std::string, std::string> newest;
  for (const Listed& backup : *backups) {
    for (const std::string& origin : backup.lineage.origins) newest.erase(origin);
    if (backup.problem.empty())
      newest[backup.data_id + backup.source] =
          fmt::format("{} of {} with {}", backup.name, backup.source, mebibytes(backup.bytes));
  }
  if (newest.size() <= 1) return path / backups->back().name;
  return fail(
      Error::failed_precondition("{} holds backups of several data directories, or of one that has started anew (the "
                                 "newest of each: {}); name one that skerry backup list shows",
                                 path.string(), fmt::format("{}", fmt::join(std::views::values(newest), ", "))));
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

Result<> remove_backup(const Path& directory, const std::string& name) {
  disk::PosixDisk disk;
  Result<> done = disk.rename(directory / name, directory / kUnfinishedFolder);
  if (done) done = disk.sync_directory(directory);
  if (done) done = remove_tree(directory / kUnfinishedFolder);
  return done;
}

}  // namespace skerry::platform::backup
