// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/take_backup.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "platform/backup/cut.h"
#include "platform/backup/data_identity.h"
#include "platform/backup/restore.h"
#include "platform/backup/retention.h"
#include "platform/backup/steady_copy.h"
#include "platform/backup/stores_file.h"
#include "platform/backup/verify.h"
#include "platform/project/backup_entry.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/version.h"
#include "skerry/disk/internal/replace_file.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/net/internal/descriptors.h"

namespace skerry::platform::backup {
namespace {

Result<Stores> find_stores(const Path& data, std::vector<std::string>& warnings) {
  Result<Stores> stores = read_stores(data);
  if (stores || stores.error().code() != Code::kNotFound) return stores;
  std::error_code ignored;
  const auto has = [&](const char* name) { return std::filesystem::exists(data / name, ignored); };
  if (!has(kRegistryFolder) && !has(kBrokerLogFolder) && !(has("services") && has("lock"))) {
    return fail(Error::not_found("{} is not the data directory of a system; name that with --data", data.string()));
  }
  warnings.push_back(
      fmt::format("the system wrote no {}, so data outside its data directory may be missing", kStoresFile));
  return Stores();
}

Result<Sources> find_sources(const BackupOptions& options, std::vector<std::string>& warnings) {
  Sources sources{.data = resolved(options.data), .destination = resolved(options.directory)};
  if (Result<> whole = check_restore_finished(sources.data); !whole) return fail(std::move(whole));
  Result<Stores> stores = find_stores(sources.data, warnings);
  if (!stores) return fail(std::move(stores));
  if (lies_within(sources.destination, sources.data)) {
    return fail(
        Error::invalid_argument("{} is inside the data directory, and would be lost with it; choose another directory",
                                options.directory.string()));
  }
  if (!stores->coupled.empty() && !options.partial) {
    return fail(Error::failed_precondition(
        "the system keeps data in {}, which this command does not save, and parts from different moments lose events; "
        "follow docs/operate/engines.md, and pass --partial or set backup.partial to save the rest",
        fmt::format("{}", fmt::join(stores->coupled, " and "))));
  }
  for (const auto* engines : {&stores->coupled, &stores->independent}) {
    for (const std::string& engine : *engines)
      warnings.push_back(fmt::format("the data in {} is not in the backup", engine));
  }
  stores->paths.insert(options.include.begin(), options.include.end());
  for (const std::string& path : stores->paths) sources.elsewhere.insert(resolved(path));
  sources.excluded = std::move(stores->excluded);
  for (const std::string& pattern : options.exclude) {
    if (Result<> valid = check_exclusion(pattern); !valid) return fail(std::move(valid).error().annotate("--exclude"));
    sources.excluded.insert(pattern);
  }
  if (!sources.excluded.empty())
    warnings.push_back(fmt::format("the backup excludes {}", fmt::join(sources.excluded, ", ")));
  for (const Path& path : find_forgotten(sources, *stores))
    warnings.push_back(path.string() + " is not in the backup; name it in backup.include or backup.exclude");
  return sources;
}

// Returns the record to save. One from after the cut could name stores and ids that the backup lacks.
Result<DataIdentity> identify(const Path& data, Manifest& manifest) {
  manifest.source = data;
  Result<DataIdentity> identity = read_identity(data);
  if (!identity) return identity.error().code() == Code::kNotFound ? DataIdentity() : identity;
  manifest.data_id = identity->id;
  Lineage lineage{.origins = origins_of(data, *identity)};
  for (const auto& [role, store] : identity->stores) {
    const bool is_elsewhere = store.name.starts_with('/');
    if (!store.is_local() || !store.holds_data || (store.is_unused && is_elsewhere)) continue;
    const std::string loss = loss_of(data, role, store);
    if (loss.empty() && !store.id.empty()) lineage.store_ids.insert(store.id);
    if (loss.empty() || store.is_unused) continue;
    lineage.losses.push_back(fmt::format("{} {}", role, loss));
    manifest.warnings.push_back(fmt::format("{}{}{}{}; restore it from an earlier backup",
                                            is_elsewhere ? kElsewhereFolder : "", store.name, kFlawMark,
                                            lineage.losses.back()));
  }
  manifest.lineage = std::move(lineage);
  // A copy that is restored on another machine must not expire the backups of its original.
  identity->origins.clear();
  return identity;
}

std::uint64_t bytes_of(const Cut& cut) {
  std::uint64_t bytes = 0;
  for (const SqliteSnapshot& database : cut.databases) bytes += database.bytes();
  for (const PinnedFile& file : cut.logs) bytes += file.bytes;
  for (const Item& item : cut.inventory.items) bytes += item.entry.kind == Kind::kFile ? item.entry.bytes : 0;
  return bytes;
}

// A database's write-ahead log grows while its snapshot lasts, so this comes first and leaves syncing for later.
Result<> copy_databases(Cut& cut, const Path& data, Manifest& manifest) {
  std::map<Path, std::string> names;
  for (const Item& item : cut.inventory.items) {
    if (item.entry.kind == Kind::kDatabase) names[item.source] = item.entry.path;
  }
  std::ranges::sort(cut.databases, {},
                    [](const SqliteSnapshot& one) { return std::pair(!one.blocks_writers(), one.bytes()); });
  for (SqliteSnapshot& database : cut.databases) {
    const Path copy = data / names[database.file()];
    Result<> done = make_owned_folder(copy.parent_path());
    if (done) done = database.copy_to(copy);
    if (!done) return done;
    if (!database.blocks_writers()) continue;
    manifest.warnings.push_back(fmt::format(
        "writes to {} waited {} ms for its copy; avoid that with pragma journal_mode = wal", names[database.file()],
        std::chrono::ceil<std::chrono::milliseconds>(system_now() - cut.time).count()));
  }
  return {};
}

void add_entry(Manifest& manifest, Entry entry, Content content) {
  entry.bytes = content.bytes;
  entry.sha256 = std::move(content.sha256);
  manifest.entries.push_back(std::move(entry));
}

Result<> save_file(const Path& source, Entry entry, const Path& copy, Manifest& manifest) {
  entry.kind = Kind::kFile;
  Result<SteadyCopy> copied = copy_steadily(source, copy, entry.bytes);
  // Its service may have deleted it since the cut.
  if (!copied) return copied.error().code() == Code::kNotFound ? Result<>() : fail(std::move(copied));
  // An empty file may have become a database since the cut.
  if (entry.bytes == 0 && has_sqlite_header(copy).value_or(false)) {
    add_entry(manifest, std::move(entry), {0, sha256_of("")});
    return disk::internal::replace_file(copy, "");
  }
  if (!copied->is_whole) {
    manifest.warnings.push_back(
        entry.path + kFlawMark +
        "it kept changing; let its service write a new file and rename it, or stop that service for the backup");
  }
  if (copied->content) add_entry(manifest, std::move(entry), *copied->content);
  return {};
}

// Empty for an essential database, whose damage fails the verification.
std::string damage_of(const Cut& cut, const Item& item, const Path& copy) {
  if (item.entry.kind != Kind::kDatabase || item.is_essential) return {};
  if (cut.unreadable.contains(item.source)) return cut.unreadable.at(item.source);
  // SQLite would fill the rest with zeros, and might find nothing wrong.
  constexpr std::uint64_t kSmallestPageBytes = 512;
  if (item.entry.bytes % kSmallestPageBytes != 0) return "it ends within a page";
  const Result<> checked = check_database(copy);
  return !checked && checked.error().code() == Code::kDataLoss ? checked.error().message() : "";
}

Result<> save_item(const Cut& cut, const Item& item, const Path& copy, Manifest& manifest) {
  const Entry& entry = item.entry;
  if (entry.kind == Kind::kFile && is_released_object(entry.path)) {
    Result<Content> content = copy_unsynced(item.source, copy);
    if (content) add_entry(manifest, entry, *content);
    // Its release may have expired since the cut.
    return content || content.error().code() == Code::kNotFound ? Result<>() : fail(std::move(content));
  }
  if (entry.kind == Kind::kFile) return save_file(item.source, entry, copy, manifest);
  Result<> done;
  if (const std::string damage = damage_of(cut, item, copy); !damage.empty()) {
    manifest.warnings.push_back(
        fmt::format("{}{}it is saved as a plain file, because the database is damaged ({}); repair or remove it",
                    entry.path, kFlawMark, damage));
    done = remove_tree(copy);
    return done ? save_file(item.source, entry, copy, manifest) : done;
  }
  if (entry.kind == Kind::kFolder) done = make_owned_folder(copy);
  if (entry.kind == Kind::kDatabase) done = sync_gradually(copy);
  if (!done) return done;
  Result<Content> content = entry.has_content() ? read_content(copy) : Content();
  if (!content) return fail(std::move(content));
  add_entry(manifest, entry, *std::move(content));
  return {};
}

Result<> save_cut(Cut cut, const Path& backup, Manifest manifest, const DataIdentity& identity) {
  manifest.taken_at = format_rfc3339<std::chrono::milliseconds>(cut.time);
  manifest.pause_ms = std::chrono::ceil<std::chrono::milliseconds>(cut.pause).count();
  manifest.warnings.insert(manifest.warnings.end(), cut.inventory.warnings.begin(), cut.inventory.warnings.end());
  const Path data = backup / kDataFolder;
  Result<> done = check_space(backup, bytes_of(cut));
  if (!done) return fail(Error::make(done.error().code(), "{}, or run skerry backup prune", done.error().message()));
  done = make_owned_folder(data);
  if (done) done = copy_databases(cut, data, manifest);
  if (!done) return done;
  for (const Item& item : cut.inventory.items) {
    if (item.entry.path == kIdentityFile) {
      const std::string text = to_json(identity);
      add_entry(manifest, item.entry, {text.size(), sha256_of(text)});
      done = disk::internal::replace_file(data / kIdentityFile, text);
    } else {
      done = save_item(cut, item, data / item.entry.path, manifest);
    }
    if (!done) return done;
  }
  for (const PinnedFile& file : cut.logs) {
    Result<Content> content = file.copy_to(data / file.path);
    if (!content) return fail(std::move(content));
    add_entry(manifest, {.path = file.path, .modified = std::chrono::system_clock::to_time_t(cut.time)},
              *std::move(content));
  }
  if (std::ranges::any_of(manifest.entries, is_released_object, &Entry::path)) done = sync_file_system(data);
  if (done) done = sync_folders(data, manifest);
  return done ? write_manifest(backup, manifest) : done;
}

}  // namespace

Result<TakenBackup> take_backup(const BackupOptions& options) {
  Manifest manifest{.version = std::string(kVersion)};
  Result<Sources> sources = find_sources(options, manifest.warnings);
  if (!sources) return fail(std::move(sources));
  Result<DataIdentity> identity = identify(sources->data, manifest);
  if (!identity) return fail(std::move(identity));
  const Path& directory = sources->destination;
  if (Result<> made = make_owned_folder(directory); !made) return fail(std::move(made));
  Result<disk::DirectoryLock> lock = lock_backups(directory);
  if (!lock) return fail(std::move(lock));

  const Path unfinished = directory / kUnfinishedFolder;
  // If this fails, so does the next backup, which then names the cause.
  const Defer clean_up([&] { (void)remove_tree(unfinished); });
  Result<> done = remove_tree(unfinished);
  if (done) done = make_owned_folder(unfinished);
  if (!done) return fail(std::move(done));
  // A cut keeps every segment of the broker open.
  net::internal::raise_descriptor_limit();
  Result<Cut> cut = take_cut(*sources, options.lock_timeout);
  if (!cut) return fail(std::move(cut));
  if (Result<> saved = save_cut(*std::move(cut), unfinished, std::move(manifest), *identity); !saved)
    return fail(std::move(saved));
  Result<Manifest> verified = verify_backup(unfinished);
  if (!verified)
    return fail(std::move(verified).error().annotate("the copy failed its check, so the original may be damaged"));

  const Path path = directory / backup_name(verified->taken_at);
  disk::PosixDisk disk;
  done = adopt_owner(unfinished);
  if (done) done = disk.rename(unfinished, path);
  if (done) done = disk.sync_directory(directory);
  if (!done) return fail(std::move(done));
  TakenBackup taken{path, *std::move(verified)};
  done = check_releases(path, taken.manifest);
  if (!done) return fail(std::move(done).error().annotate(path.string() + " has the data, but would not start"));
  Result<Expiry> expiry = remove_expired(directory, taken.manifest, options.retention);
  if (!expiry)
    return fail(std::move(expiry).error().annotate(path.string() + " is complete, but older backups remain"));
  taken.removed = std::move(expiry->removed);
  taken.manifest.warnings.insert(taken.manifest.warnings.end(), expiry->warnings.begin(), expiry->warnings.end());
  return taken;
}

}  // namespace skerry::platform::backup
