// SPDX-License-Identifier: Apache-2.0
#include "platform/release/stored_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <map>
#include <set>

#include "platform/backup/saved_releases.h"
#include "platform/release/release_request.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/number.h"
#include "skerry/disk/internal/replace_file.h"

namespace skerry::platform::release {
namespace {

using backup::Kind;
using backup::kListingFile;
using backup::kObjectsFolder;
using backup::Path;

constexpr mode_t kReadAndRun = 0555;
// What a folder, or the end of a file, may take on the disk.
constexpr std::uint64_t kBytesPerEntry = 4'096;
constexpr std::string_view kPythonCache = "__pycache__";

std::string checksum_or_nothing(const Path& file) {
  return backup::read_content(file).value_or(backup::Content()).sha256;
}

bool is_as_listed(const Path& file, const backup::Entry& entry) {
  struct stat status{};
  if (::lstat(file.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) return false;
  const bool looks_same = std::cmp_equal(status.st_size, entry.bytes) && status.st_mtime == entry.modified;
  return looks_same || checksum_or_nothing(file) == entry.sha256;
}

// Permissions do not stop root, whose edit of a shared file would change every release that has it.
bool may_share_files() { return ::geteuid() != 0; }

Result<> set_mode_and_time(const Path& file, const backup::Entry& entry) {
  const std::array<timespec, 2> times{{{0, UTIME_OMIT}, {entry.modified, 0}}};
  if (::chmod(file.c_str(), entry.mode & kReadAndRun) == 0 && ::utimensat(AT_FDCWD, file.c_str(), times.data(), 0) == 0)
    return {};
  return fail(system_error(errno, "cannot set the permissions and the time of " + file.string()));
}

class FolderStager {
 public:
  FolderStager(Path source, Path data, Path objects, bool is_sent)
      : source_(std::move(source)), data_(std::move(data)), objects_(std::move(objects)), is_sent_(is_sent) {}

  Result<> copy_to(const Path& stage) {
    Result<> done = is_sent_ ? take_listing() : add_children({});
    if (done && entries_.empty()) return fail(Error::failed_precondition("it is empty"));
    if (done) done = backup::make_private_folder(stage / kObjectsFolder);
    if (!done) return done;
    std::map<std::string, std::int64_t> times;
    std::vector<const backup::Entry*> missing;
    std::uint64_t bytes = 0;
    for (backup::Entry& entry : entries_) {
      if (entry.kind != Kind::kFile) bytes += kBytesPerEntry;
      if (entry.kind != Kind::kFile) continue;
      const auto [time, is_first] = times.emplace(entry.target, entry.modified);
      if (is_first && !share(entry, stage, time->second)) {
        missing.push_back(&entry);
        bytes += entry.bytes + kBytesPerEntry;
      }
      entry.modified = time->second;
    }
    done = backup::check_space(stage, bytes);
    for (const backup::Entry* entry : missing) {
      if (done) done = copy(*entry, stage / kObjectsFolder / entry->target);
    }
    if (!done) return done;
    return disk::internal::replace_file(stage / kListingFile, backup::encode_listing(std::move(entries_)));
  }

 private:
  Result<> take_listing() {
    Result<backup::Manifest> listing = backup::read_listing(source_);
    if (!listing) return fail(listing.error());
    entries_ = std::move(listing->entries);
    const auto is_misplaced = [](const backup::Entry& one) {
      return one.kind == Kind::kFile && one.target.contains('/');
    };
    if (std::ranges::any_of(entries_, is_misplaced)) return fail(Error::data_loss("its listing is damaged"));
    return {};
  }

  Result<> add_children(const Path& folder) {
    const Result<std::vector<std::string>> names = backup::names_in(source_ / folder);
    if (!names) return fail(names.error());
    const bool has_python_cache = std::ranges::count(*names, kPythonCache) > 0;
    for (const std::string& name : *names) {
      if (source_ / folder / name == data_) continue;
      if (Result<> added = add(folder / name, has_python_cache && name.ends_with(".py")); !added) return added;
    }
    return {};
  }

  // Python discards the compiled form of a file that has another time, so such a file needs its own.
  Result<> add(const Path& name, bool needs_its_time) {
    const Path path = source_ / name;
    struct stat status{};
    if (::lstat(path.c_str(), &status) != 0) return fail(system_error(errno, "cannot read " + path.string()));
    if (entries_.size() == kMaxFolderEntries) {
      return fail(Error::resource_exhausted("it has more than {} files; leave out what the service does not need",
                                            kMaxFolderEntries));
    }
    if (S_ISLNK(status.st_mode)) return add_link(name);
    const auto mode = static_cast<std::uint16_t>((status.st_mode & kReadAndRun) | S_IRUSR);
    if (S_ISDIR(status.st_mode)) {
      entries_.push_back({name, Kind::kFolder, static_cast<std::uint16_t>(mode | S_IXUSR)});
      return add_children(name);
    }
    if (!S_ISREG(status.st_mode))
      return fail(Error::failed_precondition("{} is a socket, a pipe or a device; remove it", name.string()));
    const Result<backup::Content> content = backup::read_content(path);
    if (!content) return fail(content.error());
    const std::string object =
        fmt::format("{}-{:o}{}", content->sha256, mode, needs_its_time ? fmt::format("-{}", status.st_mtime) : "");
    entries_.push_back({name, Kind::kFile, mode, status.st_mtime, content->bytes, content->sha256, object});
    return {};
  }

  // An absolute link into the folder must lead into the stored one.
  Result<> add_link(const Path& name) {
    std::error_code failed;
    Path target = std::filesystem::read_symlink(source_ / name, failed);
    if (failed) return fail(system_error(failed.value(), "cannot read " + (source_ / name).string()));
    const Path folder = (source_ / name).parent_path();
    if (target.is_absolute()) {
      const Path place = backup::resolved(target.parent_path()) / target.filename();
      if (backup::lies_within(place, source_)) target = place.lexically_relative(folder);
    } else if (backup::lies_within((name.parent_path() / target).lexically_normal(), "..")) {
      return fail(Error::failed_precondition(
          "the link {} leads out of it, to {}; put a copy there, or an absolute link", name.string(), target.string()));
    }
    entries_.push_back({.path = name, .kind = Kind::kLink, .target = target});
    return {};
  }

  // The stored file may have been changed through a link to it.
  bool share(const backup::Entry& entry, const Path& stage, std::int64_t& time) const {
    const Path stored = objects_ / entry.target;
    struct stat status{};
    if (::lstat(stored.c_str(), &status) != 0 || !S_ISREG(status.st_mode) ||
        checksum_or_nothing(stored) != entry.sha256 ||
        ::link(stored.c_str(), (stage / kObjectsFolder / entry.target).c_str()) != 0)
      return false;
    time = status.st_mtime;
    return true;
  }

  Result<> copy(const backup::Entry& entry, const Path& object) const {
    const Result<backup::Content> content =
        backup::copy_unsynced(source_ / (is_sent_ ? entry.target : entry.path), object);
    if (!content) return fail(content.error());
    if (content->sha256 == entry.sha256) return set_mode_and_time(object, entry);
    return fail(Error::aborted("{} has changed meanwhile; wait until the build has ended", entry.path));
  }

  const Path source_;
  const Path data_;
  const Path objects_;
  const bool is_sent_;
  std::vector<backup::Entry> entries_;
};

// Each command that stages a folder shares this lock.
UniqueFd lock_staging(const Path& data) {
  UniqueFd lock(::open(data.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) == 0) {
    for (const std::string& name : backup::names_in(data).value_or(std::vector<std::string>())) {
      std::error_code ignored;
      if (name.starts_with(kStagedPrefix) && std::filesystem::is_directory(data / name, ignored))
        (void)backup::remove_tree(data / name);
    }
  }
  ::flock(lock.get(), LOCK_SH);
  return lock;
}

Result<> unpack_entry(const Path& objects, const backup::Entry& entry, const Path& path) {
  if (entry.kind == Kind::kFolder && ::mkdir(path.c_str(), S_IRWXU) == 0) return {};
  if (entry.kind == Kind::kLink && ::symlink(entry.target.c_str(), path.c_str()) == 0) return {};
  if (entry.kind != Kind::kFile) return fail(system_error(errno, "cannot create " + path.string()));
  if (!is_as_listed(objects / entry.target, entry))
    return fail(Error::data_loss("the stored copy of {} is missing or has changed; release it again", entry.path));
  if (may_share_files() && ::link((objects / entry.target).c_str(), path.c_str()) == 0) return {};
  // File systems limit the links to a file, and some have none.
  const Result<backup::Content> copied = backup::copy_unsynced(objects / entry.target, path);
  return copied ? set_mode_and_time(path, entry) : fail(copied.error());
}

void make_writable(const Path& folder) {
  std::error_code ignored;
  if (!std::filesystem::is_directory(std::filesystem::symlink_status(folder, ignored))) return;
  ::chmod(folder.c_str(), S_IRWXU);
  for (const std::string& name : backup::names_in(folder).value_or(std::vector<std::string>()))
    make_writable(folder / name);
}

Result<> remove_read_only(const Path& folder) {
  make_writable(folder);
  return backup::remove_tree(folder);
}

Result<> fill_folder(const Path& objects, const std::vector<backup::Entry>& entries, const Path& folder) {
  Result<> done = remove_read_only(folder);
  if (done) done = backup::make_private_folder(folder.parent_path());
  if (done) done = backup::make_private_folder(folder);
  std::uint64_t bytes = 0;
  for (const backup::Entry& entry : entries) bytes += entry.bytes + kBytesPerEntry;
  if (done && !may_share_files()) done = backup::check_space(folder, bytes);
  for (const backup::Entry& entry : entries) {
    if (done) done = unpack_entry(objects, entry, folder / entry.path);
  }
  const auto protect = [&done](const Path& path, mode_t mode) {
    if (done && ::chmod(path.c_str(), mode & kReadAndRun) != 0)
      done = fail(system_error(errno, "cannot make read-only " + path.string()));
  };
  for (const backup::Entry& entry : entries) {
    if (entry.kind == Kind::kFolder) protect(folder / entry.path, entry.mode);
  }
  protect(folder, S_IRWXU);
  return done ? backup::sync_file_system(folder) : done;
}

Result<> check_unchanged(const std::vector<backup::Entry>& entries, const Path& folder) {
  for (const backup::Entry& entry : entries) {
    if (entry.kind != Kind::kFile || entry.path.contains(kPythonCache) || is_as_listed(folder / entry.path, entry))
      continue;
    return fail(Error::failed_precondition(
        "{} has changed since it was released; release it again, or move {} away to have it unpacked anew", entry.path,
        folder.string()));
  }
  return {};
}

Result<StagedFolder> stage_any_folder(const Path& folder, const Path& data, const std::string& service, bool is_sent) {
  StagedFolder staged{std::string(kStagedPrefix) + random_id(), lock_staging(data)};
  const Path stage = data / staged.name;
  FolderStager stager(backup::resolved(folder), backup::resolved(data),
                      data / backup::kReleasesFolder / service / kObjectsFolder, is_sent);
  Result<> done = stager.copy_to(stage);
  if (done) done = backup::adopt_owner(stage);
  // The platform would otherwise wait for the disk while the command waits for its answer.
  if (done) done = backup::sync_file_system(stage);
  if (done) return staged;
  (void)backup::remove_tree(stage);
  return fail(std::move(done).error().annotate((is_sent ? "the folder" : folder.string()) + " cannot be released"));
}

}  // namespace

Result<StagedFolder> stage_folder(const Path& folder, const Path& data, const std::string& service) {
  return stage_any_folder(folder, data, service, false);
}

Result<StagedFolder> stage_sent_folder(const Path& sent, const Path& data, const std::string& service) {
  return stage_any_folder(sent, data, service, true);
}

Result<StagedFolder> make_staging_folder(const Path& data) {
  StagedFolder staged{std::string(kStagedPrefix) + random_id(), lock_staging(data)};
  if (Result<> made = backup::make_owned_folder(data / staged.name); !made) return fail(std::move(made));
  return staged;
}

Path unpacked_folder(const Path& home, std::uint32_t number) {
  return home / backup::kUnpackedFolder / std::to_string(number);
}

Result<> store_folder(const Path& home, const Path& origin, Release& release) {
  const Result<backup::Content> listing =
      backup::read_content(origin / kListingFile, home / std::to_string(release.number) / kListingFile);
  if (!listing) return fail(listing.error());
  release.sha256 = listing->sha256;
  Result<> done = backup::make_private_folder(home / kObjectsFolder);
  for (const std::string& name : backup::names_in(origin / kObjectsFolder).value_or(std::vector<std::string>())) {
    if (done) done = disk::PosixDisk().rename(origin / kObjectsFolder / name, home / kObjectsFolder / name);
  }
  return done ? unpack_folder(home, release.number) : done;
}

Result<> unpack_folder(const Path& home, std::uint32_t number) {
  const Path folder = unpacked_folder(home, number);
  const Result<backup::Manifest> listing = backup::read_listing(home / std::to_string(number));
  if (std::error_code ignored; std::filesystem::exists(folder, ignored))
    return listing ? check_unchanged(listing->entries, folder) : fail(listing.error());
  const Path unfinished = folder.parent_path() / "unfinished";
  Result<> done = listing ? fill_folder(home / kObjectsFolder, listing->entries, unfinished) : fail(listing.error());
  // Root may run `skerry migrate` on the data of another user.
  if (done) done = backup::adopt_owner(folder.parent_path());
  if (done) done = disk::PosixDisk().rename(unfinished, folder);
  if (done) return {};
  (void)remove_read_only(unfinished);
  return fail(std::move(done).error().annotate(fmt::format("cannot unpack release {}", number)));
}

std::vector<std::string> intact_objects(const Path& home) {
  std::vector<std::string> names = backup::names_in(home / kObjectsFolder).value_or(std::vector<std::string>());
  std::erase_if(names, [&](const std::string& name) {
    return !name.starts_with(checksum_or_nothing(home / kObjectsFolder / name) + "-");
  });
  return names;
}

std::string folder_checksum(const Path& folder) {
  std::string text;
  for (const backup::Entry& entry : backup::read_listing(folder).value_or(backup::Manifest()).entries) {
    if (entry.path.contains(kPythonCache)) continue;
    text += fmt::format("{1}{0}{2}{0}{3}{0}", '\0', entry.path, entry.kind == Kind::kLink ? entry.target : entry.sha256,
                        entry.mode & S_IXUSR);
  }
  return backup::sha256_of(text);
}

std::string find_written_file(const Path& home, std::uint32_t number) {
  const Result<backup::Manifest> listing = backup::read_listing(home / std::to_string(number));
  if (!listing) return {};
  const Path folder = unpacked_folder(home, number);
  std::map<std::string, const backup::Entry*> listed;
  for (const backup::Entry& entry : listing->entries) listed[folder / entry.path] = &entry;
  std::error_code failed;
  for (std::filesystem::recursive_directory_iterator at(folder, failed), end; !failed && at != end;
       at.increment(failed)) {
    const Path& path = at->path();
    if (path.filename() == kPythonCache) at.disable_recursion_pending();
    struct stat status{};
    if (::lstat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) continue;
    const auto found = listed.find(path);
    if (found == listed.end() || !is_as_listed(path, *found->second)) return path;
  }
  return {};
}

Result<> remove_unpacked_folder(const Path& home, std::uint32_t number) {
  return remove_read_only(unpacked_folder(home, number));
}

void remove_unused_objects(const Path& home) {
  const Result<std::vector<std::string>> objects = backup::names_in(home / kObjectsFolder);
  const Result<std::vector<std::string>> releases = backup::names_in(home);
  if (!objects || !releases) return;
  std::set<std::string> unused(objects->begin(), objects->end());
  for (const std::string& name : *releases) {
    if (!parse_number<std::uint32_t>(name)) continue;
    const Result<backup::Manifest> listing = backup::read_listing(home / name);
    if (!listing && listing.error().code() == Code::kNotFound) continue;
    // A listing that cannot be read now may name any of them.
    if (!listing) return;
    for (const backup::Entry& entry : listing->entries) unused.erase(entry.target);
  }
  for (const std::string& name : unused) ::unlink((home / kObjectsFolder / name).c_str());
}

}  // namespace skerry::platform::release
