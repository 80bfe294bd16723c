// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/repository.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "platform/backup/restore.h"
#include "platform/backup/saved_releases.h"
#include "platform/backup/verify.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/number.h"
#include "skerry/disk/internal/replace_file.h"

namespace skerry::platform::backup {
namespace {

constexpr const char* kOwnTag = "skerry";
constexpr std::string_view kNameTag = "backup=";
constexpr std::string_view kSummaryTag = "summary=";
// Half of what Linux allows for one argument.
constexpr std::size_t kMaxTagBytes = 64 << 10;
constexpr std::size_t kMaxTaggedFlaws = 1000;
constexpr std::size_t kMaxForgottenAtOnce = 1000;
// In the directory of backups: restic's cache, and when it last pruned.
constexpr const char* kResticFolder = ".restic";
// Pruning reads the whole index, and rewrites the files that are partly unused.
constexpr std::chrono::hours kPruneInterval{1};

struct ResticSnapshot {
  std::string id;
  std::string hostname = {};
  std::vector<std::string> tags = {};
};
BOOST_DESCRIBE_STRUCT(ResticSnapshot, (), (id, hostname, tags))

struct SnapshotSummary {
  Listed backup;
  Lineage lineage;
  std::set<std::string> flawed;
  std::map<std::string, std::uint64_t> databases = {};
  std::map<std::string, std::uint64_t> files = {};
};
BOOST_DESCRIBE_STRUCT(SnapshotSummary, (), (backup, lineage, flawed, databases, files))

std::vector<std::string> upload_arguments(const Listed& backup, const std::string& host) {
  SnapshotSummary summary{backup, backup.lineage, backup.flawed};
  if (summary.flawed.size() > kMaxTaggedFlaws) summary.flawed = {kEveryFile};
  for (const auto& [what, bytes] : backup.sizes)
    (what.first == Kind::kDatabase ? summary.databases : summary.files)[what.second] = bytes;
  std::vector<std::string> arguments{"backup", ".", "--host=" + host,
                                     fmt::format("--tag={},{}{}", kOwnTag, kNameTag, backup.name)};
  // restic splits a tag at its commas.
  const std::string text = base64_encode(to_json(summary));
  for (std::size_t at = 0; at < text.size(); at += kMaxTagBytes)
    arguments.push_back(fmt::format("--tag={}{}", kSummaryTag, text.substr(at, kMaxTagBytes)));
  return arguments;
}

Listed listed_snapshot(const ResticSnapshot& snapshot) {
  std::string name = snapshot.id.substr(0, kShortSnapshotIdBytes);
  std::string text;
  for (const std::string& tag : snapshot.tags) {
    if (tag.starts_with(kNameTag)) name = tag.substr(kNameTag.size());
    if (tag.starts_with(kSummaryTag)) text += tag.substr(kSummaryTag.size());
  }
  Listed backup{.name = name, .problem = "its tags have been changed"};
  if (Result<SnapshotSummary> summary = parse_json<SnapshotSummary>(base64_decode(text).value_or(""))) {
    backup = std::move(summary->backup);
    backup.lineage = std::move(summary->lineage);
    backup.flawed = std::move(summary->flawed);
    for (const auto& [place, bytes] : summary->databases) backup.sizes[{Kind::kDatabase, place}] = bytes;
    for (const auto& [place, bytes] : summary->files) backup.sizes[{Kind::kFile, place}] = bytes;
  }
  backup.host = snapshot.hostname;
  backup.snapshot = snapshot.id;
  return backup;
}

Task<> forget_snapshots(const Restic* restic, std::vector<std::string> ids) {
  for (std::size_t at = 0; at < ids.size(); at += kMaxForgottenAtOnce) {
    std::vector<std::string> arguments{"forget"};
    for (std::size_t i = at; i < std::min(ids.size(), at + kMaxForgottenAtOnce); ++i) arguments.push_back(ids[i]);
    (void)co_await restic->run(std::move(arguments));
  }
}

Task<> prune_if_due(const Restic* restic, Path note) {
  const std::int64_t now = std::chrono::system_clock::to_time_t(system_now());
  const std::string last = disk::PosixDisk().read(note, 0, kMaxJsonBytes).value_or("");
  if (std::chrono::seconds(std::abs(now - parse_number<std::int64_t>(last).value_or(0))) < kPruneInterval) co_return;
  const std::vector<std::string> prune{"prune"};
  (void)co_await restic->run(prune);
  co_await disk::internal::replace_file(note, std::to_string(now));
}

// An upload skips the blocks that the index lists, and succeeds although the files that held them are gone. The check
// reads the index and the trees, and compares the files' sizes. A lock would keep other hosts from sending.
Task<> check_repository(const Restic* restic) {
  const std::vector<std::string> check{"check", "--no-lock", "--with-cache"};
  (void)co_await restic->run(check);
}

// Returns the listing, which then has the backup.
Task<std::vector<Listed>> upload_backup(const Restic* restic, Path folder, const Manifest* manifest) {
  const Listed wanted = listed(backup_name(manifest->taken_at), *manifest);
  const auto is_it = [&](const Listed& one) {
    return one.name == wanted.name && one.host == restic->host() && one.is_of(*manifest);
  };
  std::vector<Listed> backups = co_await list_sent_backups(*restic);
  if (std::ranges::any_of(backups, is_it)) co_return std::move(backups);
  for (const Entry& entry : manifest->entries) {
    if (Result<> intact = entry.has_content() ? verify_file(folder, entry) : Result<>(); !intact)
      co_return std::move(intact).error().annotate(folder.string() + " cannot be sent; take another backup");
  }
  const auto uploaded = co_await restic->run(upload_arguments(wanted, restic->host()), folder).result();
  // restic also makes a snapshot if it could not read some of the files.
  if (!uploaded && uploaded.error().code() != Code::kDataLoss) co_return uploaded.error();
  backups = co_await list_sent_backups(*restic);
  const auto made = std::ranges::find_if(backups, is_it);
  if (uploaded && made != backups.end()) co_return std::move(backups);
  if (made != backups.end()) co_await forget_snapshots(restic, std::vector<std::string>(1, made->snapshot));
  if (!uploaded) co_return uploaded.error();
  co_return Error::unavailable("restic reported success, but {} does not list the backup; try again", restic->name());
}

Task<Expiry> expire_snapshots(const Restic* restic, std::vector<Listed> backups, const Manifest* latest,
                              Retention retention) {
  // A restored copy on another machine has the id and the path of its original, which may still be running.
  std::map<std::string, Listed> own;
  std::string stranger;
  for (const Listed& one : backups) {
    if (one.host == restic->host()) own.emplace(one.name + one.source, one);
    if (one.host != restic->host() && one.source == latest->source) stranger = one.host;
  }
  std::vector<Listed> candidates;
  for (auto& [key, one] : own) candidates.push_back(std::move(one));
  Expiry expiry =
      choose_expired(candidates, *latest, retention, [](const Listed&, const std::string&) { return true; });
  if (!stranger.empty()) {
    expiry.warnings.push_back(
        fmt::format("only the host {} expires its backups; if it is gone, remove them with restic forget", stranger));
  }
  std::vector<std::string> ids;
  for (const Listed& one : backups) {
    if (one.host == restic->host() && one.is_of(*latest) && std::ranges::count(expiry.removed, one.name) > 0)
      ids.push_back(one.snapshot);
  }
  co_await forget_snapshots(restic, std::move(ids));
  co_return std::move(expiry);
}

Result<Listed> choose_snapshot(const std::vector<Listed>& backups, const std::string& name, const std::string& place) {
  if (backups.empty()) return fail(Error::not_found("{} holds no backups of Skerry; check RESTIC_REPOSITORY", place));
  if (name.empty()) {
    Result<Listed> newest = choose_newest(backups, place);
    if (!newest) return newest;
    Result<> whole = check_no_loss(newest->name, newest->lineage);
    return whole ? newest : fail(std::move(whole));
  }
  const auto named = std::ranges::find_if(backups, [&name](const Listed& one) {
    return one.name == name || (name.size() >= kShortSnapshotIdBytes && one.snapshot.starts_with(name));
  });
  if (named != backups.end()) return *named;
  // The name is not repeated, because it may be a repository's URL.
  return fail(Error::not_found("{} has no such backup; name one that skerry backup list --restic shows", place));
}

}  // namespace

Task<std::vector<Listed>> list_sent_backups(Restic restic) {
  const std::vector<std::string> arguments{"snapshots", "--json", "--no-lock", "--tag", kOwnTag};
  const std::vector<std::string> lines = co_await restic.run(arguments);
  // Warnings may come before and after the list.
  const auto first = std::ranges::find_if(lines, [](const std::string& line) { return line.starts_with('['); });
  std::string text = fmt::format("{}", fmt::join(first, lines.end(), ""));
  text.resize(text.rfind(']') + 1);
  const auto snapshots = parse_json<std::vector<ResticSnapshot>>(text, {.bytes_max = text.size() + 1});
  if (!snapshots) {
    co_return Error::internal("cannot read the snapshots of {}: {}; use restic 0.14 or later", restic.name(),
                              snapshots.error().message());
  }
  std::vector<Listed> backups;
  for (const ResticSnapshot& snapshot : *snapshots) backups.push_back(listed_snapshot(snapshot));
  std::ranges::sort(backups, {}, &Listed::name);
  co_return std::move(backups);
}

Task<SentBackup> send_backup(Restic restic, Path backup, Retention retention) {
  const Path folder = resolved(co_await choose_backup(backup));
  const disk::DirectoryLock lock = co_await lock_backups(folder.parent_path());
  const Manifest manifest = co_await read_manifest(folder);
  const Path own_files = folder.parent_path() / kResticFolder;
  co_await make_owned_folder(own_files);
  const Defer give_back([&own_files] { (void)adopt_owner(own_files); });
  restic.use_cache(own_files / "cache");
  const std::vector<Listed> backups = co_await upload_backup(&restic, folder, &manifest);
  SentBackup sent{backup_name(manifest.taken_at)};
  const std::string is_sent = sent.name + " is in the repository, but ";
  if (Result<> whole = co_await check_repository(&restic).result(); !whole)
    co_return std::move(whole).error().annotate(is_sent + "may not be restorable");
  if (Result<> starts = check_releases(folder, manifest); !starts)
    co_return std::move(starts).error().annotate(is_sent + "would not start");
  Result<Expiry> expiry = co_await expire_snapshots(&restic, backups, &manifest, retention).result();
  if (!expiry) co_return std::move(expiry).error().annotate(is_sent + "older backups remain");
  sent.expiry = *std::move(expiry);
  if (retention.keep == 0 && retention.keep_daily == 0) co_return std::move(sent);
  Result<> pruned = co_await prune_if_due(&restic, own_files / "pruned").result();
  if (!pruned) co_return std::move(pruned).error().annotate(is_sent + "the space of older backups is not free yet");
  co_return std::move(sent);
}

Task<Manifest> restore_sent_backup(Restic restic, std::string name, Path data) {
  const std::vector<Listed> backups = co_await list_sent_backups(restic);
  const Listed chosen = co_await choose_snapshot(backups, name, restic.name());
  std::optional<disk::DirectoryLock> lock = co_await prepare_download(data, chosen.bytes);
  const Path download = resolved(data) / kDownloadFolder;
  // If this fails, the system refuses to start until another restore has removed the folder.
  const Defer clean_up([&download] { (void)remove_tree(download); });
  // The lock of a machine that was lost while it pruned must not stand in the way.
  const std::vector<std::string> arguments{"restore", chosen.snapshot, "--no-lock", "--target", download};
  (void)co_await restic.run(arguments);
  lock.reset();
  Result<Manifest> manifest = restore_backup(download, data);
  if (manifest || manifest.error().code() != Code::kDataLoss) co_return std::move(manifest);
  co_return damaged_backup(chosen.name, manifest.error());
}

}  // namespace skerry::platform::backup
