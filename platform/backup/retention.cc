// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/retention.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "platform/backup/saved_releases.h"
#include "platform/backup/verify.h"
#include "skerry/http/uri.h"

namespace skerry::platform::backup {
namespace {

// The newest good copy of each flawed file does not expire.
void spare_good_copies(const std::vector<Listed>& backups, const Manifest& latest, const HoldsFile& holds,
                       Expiry& expiry) {
  std::set<std::string> wanted = listed("", latest).flawed;
  for (const Listed& backup : std::views::reverse(backups)) {
    if (!backup.is_of(latest) || backup.flawed.contains(kEveryFile)) continue;
    const auto is_good = [&](const std::string& path) {
      return !backup.flawed.contains(path) && holds(backup, http::percent_decode(path).value_or(path));
    };
    if (std::erase_if(wanted, is_good) > 0) std::erase(expiry.removed, backup.name);
  }
}

// A backup does not expire while every newer one that stays has lost most of something in it.
void spare_fuller_copies(const std::vector<Listed>& backups, const Manifest& latest, Expiry& expiry) {
  DataSizes staying = sizes_of(latest);
  bool is_previous = true;
  for (const Listed& backup : std::views::reverse(backups)) {
    if (!backup.is_of(latest) || backup.taken_at >= latest.taken_at) continue;
    const std::string what = shrunk_data(backup.sizes, staying);
    if (!what.empty()) std::erase(expiry.removed, backup.name);
    if (std::exchange(is_previous, false) && !what.empty()) {
      expiry.warnings.push_back(fmt::format(
          "{} have shrunk to less than a quarter; the backup {} has them, and stays until they have grown again", what,
          backup.name));
    }
    if (expiry.removed.empty()) return;
    if (std::ranges::count(expiry.removed, backup.name) > 0) continue;
    for (const auto& [name, bytes] : backup.sizes) staying[name] = std::max(staying[name], bytes);
  }
}

}  // namespace

Expiry choose_expired(const std::vector<Listed>& backups, const Manifest& latest, Retention retention,
                      const HoldsFile& holds) {
  Expiry expiry{.removed = expired_backups(backups, latest, retention)};
  for (const Listed& backup : backups) {
    if (!backup.problem.empty())
      expiry.warnings.push_back(
          fmt::format("the backup {} cannot be read, and never expires: {}", backup.name, backup.problem));
  }
  const auto is_of_predecessor = [&](const Listed& one) { return one.source == latest.source && !one.is_of(latest); };
  if (const auto other = std::ranges::find_if(backups.rbegin(), backups.rend(), is_of_predecessor);
      other != backups.rend()) {
    expiry.warnings.push_back(fmt::format(
        "backups such as {} are of other data that was in {}, and never expire; restore, move or delete them",
        other->name, other->source));
  }
  spare_good_copies(backups, latest, holds, expiry);
  if (latest.is_guarded()) spare_fuller_copies(backups, latest, expiry);
  return expiry;
}

Result<Expiry> remove_expired(const Path& directory, const Manifest& latest, Retention retention) {
  Result<std::vector<Listed>> backups = list_backups(directory);
  if (!backups) return fail(std::move(backups));
  std::string name_read;
  Manifest read;
  Expiry expiry = choose_expired(*backups, latest, retention, [&](const Listed& backup, const std::string& path) {
    if (std::exchange(name_read, backup.name) != backup.name)
      read = read_manifest(directory / backup.name).value_or(Manifest());
    return read.has(path);
  });
  for (const std::string& name : expiry.removed) {
    if (Result<> removed = remove_backup(directory, name); !removed) return fail(std::move(removed));
  }
  return expiry;
}

Result<Expiry> prune_backups(const Path& path, Retention retention) {
  Result<Path> chosen = choose_backup(path);
  if (!chosen) return fail(std::move(chosen));
  const Path directory = resolved(*chosen).parent_path();
  Result<disk::DirectoryLock> lock = lock_backups(directory);
  if (!lock) return fail(std::move(lock));
  Result<Manifest> latest = verify_backup(*chosen);
  Result<> done = latest ? check_releases(*chosen, *latest) : fail(latest.error());
  if (!done) return fail(damaged_backup(*chosen, done.error()));
  done = remove_tree(directory / kUnfinishedFolder);
  if (!done) return fail(std::move(done));
  return remove_expired(directory, *latest, retention);
}

}  // namespace skerry::platform::backup
