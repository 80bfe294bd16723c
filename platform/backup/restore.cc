// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/restore.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "platform/backup/catalog.h"
#include "platform/backup/data_identity.h"
#include "platform/backup/log_snapshot.h"
#include "platform/backup/saved_releases.h"
#include "platform/backup/verify.h"
#include "platform/etcd/stored_data.h"
#include "platform/kafka/stored_data.h"
#include "skerry/disk/posix_disk.h"

namespace skerry::platform::backup {
namespace {

// A folder with an empty folder for each name that the restore creates beside it.
constexpr const char* kRestoreMarker = "restore.unfinished";
// The marker, while it is removed.
constexpr const char* kSpentMarker = "restore.finished";
constexpr std::string_view kRegistrations = "/skerry/services/";

// Under systemd's DynamicUser, the path is a link, which stays behind when the directory is moved aside.
Path restore_target(const Path& data) {
  const Path path = resolved(data);
  std::error_code is_no_link;
  const Path target = std::filesystem::read_symlink(path, is_no_link);
  return is_no_link ? path : resolved(path.parent_path() / target);
}

Result<> check_unused(const Path& data) {
  Result<std::vector<std::string>> names = names_in(data);
  if (!names) return names.error().code() == Code::kNotFound ? Result<>() : fail(std::move(names));
  std::error_code ignored;
  for (const std::string& name : *names) {
    if (name == "lock" || name == "lost+found" || name == kRestoreMarker || name == kDownloadFolder || is_note(name))
      continue;
    if (std::filesystem::exists(data / kRestoreMarker / name, ignored)) continue;
    return fail(Error::failed_precondition(
        "{} already holds data, such as {}; stop the system and move that directory aside, or name another with --data",
        data.string(), name));
  }
  return {};
}

Result<> undo_restore(const Path& data) {
  Result<std::vector<std::string>> names = names_in(data / kRestoreMarker);
  if (!names) return names.error().code() == Code::kNotFound ? Result<>() : fail(std::move(names));
  for (const std::string& name : *names) {
    if (Result<> removed = remove_tree(data / name); !removed) return removed;
  }
  return {};
}

Result<> place_file(const Path& backup, const Entry& entry, const Path& path) {
  if (backup.filename() != kDownloadFolder || !lies_within(path, backup.parent_path()))
    return verify_file(backup, entry, path);
  Result<> moved = disk::PosixDisk().rename(backup / kDataFolder / entry.path, path);
  return moved ? sync_gradually(path) : moved;
}

Result<> restore_entry(const Path& backup, const Entry& entry, const Path& path) {
  if (entry.kind == Kind::kLink) {
    if (::symlink(entry.target.c_str(), path.c_str()) == 0) return {};
    return fail(system_error(errno, "cannot create the link " + path.string()));
  }
  if (Result<> made = entry.has_content() ? place_file(backup, entry, path) : make_owned_folder(path); !made)
    return made;
  const mode_t mode = (entry.mode & mode_t{ACCESSPERMS}) | (entry.has_content() ? mode_t{0} : mode_t{S_IRWXU});
  const std::array<timespec, 2> times{{{0, UTIME_OMIT}, {entry.modified, 0}}};
  if (::chmod(path.c_str(), mode) == 0 && ::utimensat(AT_FDCWD, path.c_str(), times.data(), 0) == 0) return {};
  return fail(system_error(errno, "cannot set the permissions and the time of " + path.string()));
}

Result<> fill_directory(const Path& backup, const Manifest& manifest, const Path& data) {
  disk::PosixDisk disk;
  Result<> done = undo_restore(data);
  if (done && backup != data / kDownloadFolder) done = remove_tree(data / kDownloadFolder);
  if (done && backup != data / kDownloadFolder) done = check_space(data, manifest.bytes());
  if (done) done = make_private_folder(data / kRestoreMarker);
  bool has_registry = false;
  for (const Entry& entry : manifest.entries) {
    if (done && !entry.path.contains('/')) done = make_private_folder(data / kRestoreMarker / entry.path);
    if (done) done = restore_entry(backup, entry, data / entry.path);
    has_registry = has_registry || (entry.path == kRegistryFolder && entry.kind == Kind::kFolder);
  }
  // The registered instances belong to the original system, which may still be running.
  if (done && has_registry) done = etcd::revoke_stored_leases(disk, data / kRegistryFolder, kRegistrations);
  if (done && manifest.has(kBrokerLogFolder)) done = kafka::mark_restored((data / kBrokerLogFolder).parent_path());
  if (done) done = remove_tree(data / kDownloadFolder);
  for (const Entry& entry : manifest.entries) {
    if (done && !entry.path.contains('/')) done = adopt_owner(data / entry.path);
  }
  if (done) done = sync_folders(data, manifest);
  if (done) done = disk.rename(data / kRestoreMarker, data / kSpentMarker);
  if (done) done = remove_tree(data / kSpentMarker);
  if (done) done = disk.sync_directory(data);
  return done;
}

Result<disk::DirectoryLock> claim_directory(const Path& target) {
  if (Result<> made = make_owned_folder(target); !made) return fail(std::move(made));
  Result<disk::DirectoryLock> lock = disk::DirectoryLock::take(target);
  if (!lock) return lock;
  // A system may have run here since the last look.
  Result<> done = check_unused(target);
  if (done) done = adopt_owner(target / "lock");
  if (!done) return fail(std::move(done));
  return lock;
}

Result<Manifest> naming_damage(Result<Manifest> manifest, const std::string& name) {
  if (manifest || manifest.error().code() != Code::kDataLoss) return manifest;
  return fail(damaged_backup(name, manifest.error()));
}

}  // namespace

Result<disk::DirectoryLock> prepare_download(const Path& data, std::uint64_t bytes) {
  const Path target = restore_target(data);
  if (Result<> unused = check_unused(target); !unused) return fail(std::move(unused));
  Result<disk::DirectoryLock> lock = claim_directory(target);
  if (!lock) return lock;
  Result<> done = undo_restore(target);
  if (done) done = remove_tree(target / kDownloadFolder);
  if (done) done = check_space(target, bytes);
  if (done) done = make_private_folder(target / kDownloadFolder);
  if (!done) return fail(std::move(done));
  return lock;
}

Result<Manifest> restore_backup(const Path& backup, const Path& data) {
  const Path target = restore_target(data);
  if (Result<> unused = check_unused(target); !unused) return fail(std::move(unused));
  Result<Manifest> manifest = verify_backup(backup);
  if (!manifest) return manifest;
  // The data of such a backup is still worth restoring.
  if (Result<> starts = check_releases(backup, *manifest); !starts)
    manifest->warnings.push_back(starts.error().message());
  std::error_code ignored;
  const bool existed = std::filesystem::exists(target, ignored);
  Result<disk::DirectoryLock> lock = claim_directory(target);
  if (!lock) return fail(std::move(lock));
  Result<> filled = fill_directory(backup, *manifest, target);
  if (filled) return manifest;
  if (undo_restore(target) && remove_tree(target / kRestoreMarker) && remove_tree(target / "lock") && !existed) {
    std::filesystem::remove(target, ignored);
  }
  return fail(std::move(filled));
}

Result<> check_restore_finished(const Path& data) {
  std::error_code failed;
  if (std::filesystem::exists(data / kRestoreMarker, failed) ||
      std::filesystem::exists(data / kDownloadFolder, failed)) {
    return fail(
        Error::failed_precondition("the restore into {} did not finish; run skerry restore again", data.string()));
  }
  const Path elsewhere = data / kElsewhereFolder;
  for (std::filesystem::recursive_directory_iterator at(elsewhere, failed), end; !failed && at != end;
       at.increment(failed)) {
    if (at->is_directory(failed)) continue;
    return fail(Error::failed_precondition(
        "{} holds restored files from outside the data directory, such as /{}; move each to its place, and delete any "
        "-wal and -shm file of a database that it replaces",
        elsewhere.string(), at->path().lexically_relative(elsewhere).string()));
  }
  return {};
}

Result<Manifest> restore_from_folder(const Path& path, const Path& data) {
  Result<Path> chosen = choose_backup(path);
  if (!chosen) return fail(std::move(chosen));
  if (*chosen != path) {
    const Manifest newest = read_manifest(*chosen).value_or(Manifest());
    if (Result<> whole = check_no_loss(*chosen, newest.lineage.value_or(Lineage())); !whole)
      return fail(std::move(whole));
  }
  return naming_damage(restore_backup(*chosen, data), *chosen);
}

Result<Manifest> verify_for_restore(const Path& backup) {
  const std::string name = backup.string();
  Result<Manifest> manifest = naming_damage(verify_backup(backup), name);
  if (!manifest) return manifest;
  if (Result<> starts = check_releases(backup, *manifest); !starts)
    return fail(std::move(starts).error().annotate(name));
  if (!manifest->is_guarded() || !manifest->has_losses()) return manifest;
  return fail(Error::failed_precondition("{} was taken after a loss of data ({}); use an older backup", name,
                                         manifest->lineage->losses.front()));
}

}  // namespace skerry::platform::backup
