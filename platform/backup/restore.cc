// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/restore.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "platform/backup/data_identity.h"
#include "platform/backup/log_snapshot.h"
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

Result<> check_unused(const Path& data) {
  Result<std::vector<std::string>> names = names_in(data);
  if (!names) return names.error().code() == Code::kNotFound ? Result<>() : fail(std::move(names));
  std::error_code ignored;
  for (const std::string& name : *names) {
    if (name == "lock" || name == "lost+found" || name == kRestoreMarker || is_note(name)) continue;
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

Result<> restore_entry(const Path& backup, const Entry& entry, const Path& path) {
  if (entry.kind == Kind::kLink) {
    if (::symlink(entry.target.c_str(), path.c_str()) == 0) return {};
    return fail(system_error(errno, "cannot create the link " + path.string()));
  }
  if (Result<> made = entry.has_content() ? verify_file(backup, entry, path) : make_private_folder(path); !made)
    return made;
  const mode_t mode = (entry.mode & mode_t{ACCESSPERMS}) | (entry.has_content() ? mode_t{0} : mode_t{S_IRWXU});
  const std::array<timespec, 2> times{{{0, UTIME_OMIT}, {entry.modified, 0}}};
  if (::chmod(path.c_str(), mode) == 0 && ::utimensat(AT_FDCWD, path.c_str(), times.data(), 0) == 0) return {};
  return fail(system_error(errno, "cannot set the permissions and the time of " + path.string()));
}

Result<> fill_directory(const Path& backup, const Manifest& manifest, const Path& data) {
  disk::PosixDisk disk;
  Result<> done = undo_restore(data);
  if (done) done = check_space(data, manifest.bytes());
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
  if (done) done = sync_folders(data, manifest);
  if (done) done = disk.rename(data / kRestoreMarker, data / kSpentMarker);
  if (done) done = remove_tree(data / kSpentMarker);
  if (done) done = disk.sync_directory(data);
  return done;
}

}  // namespace

Result<Manifest> restore_backup(const Path& backup, const Path& data) {
  const Path target = resolved(data);
  if (Result<> unused = check_unused(target); !unused) return fail(std::move(unused));
  Result<Manifest> manifest = verify_backup(backup);
  if (!manifest) return manifest;
  std::error_code ignored;
  const bool existed = std::filesystem::exists(target, ignored);
  if (Result<> made = make_private_folder(target); !made) return fail(std::move(made));
  Result<disk::DirectoryLock> lock = disk::DirectoryLock::take(target);
  if (!lock) return fail(std::move(lock));
  // A system may have run here during the verification.
  if (Result<> unused = check_unused(target); !unused) return fail(std::move(unused));
  Result<> filled = fill_directory(backup, *manifest, target);
  if (filled) return manifest;
  if (undo_restore(target) && remove_tree(target / kRestoreMarker) && remove_tree(target / "lock") && !existed) {
    std::filesystem::remove(target, ignored);
  }
  return fail(std::move(filled));
}

Result<> check_restore_finished(const Path& data) {
  std::error_code failed;
  if (std::filesystem::exists(data / kRestoreMarker, failed)) {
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

}  // namespace skerry::platform::backup
