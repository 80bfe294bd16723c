// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "platform/etcd/internal/sha256.h"
#include "skerry/base/encoding.h"
#include "skerry/disk/posix_disk.h"

namespace skerry::platform::backup {
namespace {

// A commit of the running system may have to wait until the disk has written one piece.
constexpr std::uint64_t kPieceBytes = std::uint64_t{8} << 20;
constexpr std::uint64_t kSpareBytes = std::uint64_t{64} << 20;

// The owner may replace a folder with a link at any time, so this goes by descriptors.
Result<> give_tree(const Path& path, const struct stat& owner) {
  const UniqueFd pinned(::open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  struct stat status{};
  if (!pinned || ::fstat(pinned.get(), &status) != 0) return fail(system_error(errno, "cannot read a file's owner"));
  if (S_ISDIR(status.st_mode)) {
    const Path folder = path_of_descriptor(pinned.get());
    Result<std::vector<std::string>> names = names_in(folder);
    if (!names) return fail(std::move(names));
    for (const std::string& name : *names) {
      if (Result<> given = give_tree(folder / name, owner); !given) return given;
    }
  } else if (status.st_nlink > 1) {
    return {};
  }
  // Some file systems have one owner for everything, and a user namespace may lack this one.
  if (::fchownat(pinned.get(), "", owner.st_uid, owner.st_gid, AT_EMPTY_PATH) == 0 || errno == EPERM || errno == EINVAL)
    return {};
  return fail(system_error(errno, "cannot change a file's owner"));
}

}  // namespace

std::string sha256_of(std::string_view bytes) {
  etcd::Sha256 sum;
  sum.add(bytes);
  return hex_encode(sum.finish());
}

Result<Content> read_content(const disk::Reader& source, std::uint64_t bytes, const Path& copy) {
  Result<std::unique_ptr<disk::File>> target;
  if (!copy.empty()) target = disk::PosixDisk().create(copy);
  if (!target) return fail(std::move(target));
  etcd::Sha256 sum;
  std::string piece;
  for (std::uint64_t at = 0; at < bytes; at += piece.size()) {
    piece.resize(std::min(kPieceBytes, bytes - at));
    Result<> done = source.read(at, piece);
    if (done && *target) done = (*target)->append(piece);
    if (done && *target) done = (*target)->sync();
    if (!done) return fail(std::move(done));
    sum.add(piece);
  }
  return Content{bytes, hex_encode(sum.finish())};
}

Result<Content> read_content(const Path& source, const Path& copy) {
  // Opening a pipe would wait for a writer.
  const UniqueFd file(::open(source.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  struct stat status{};
  if (!file || ::fstat(file.get(), &status) != 0) return fail(system_error(errno, "cannot read " + source.string()));
  if (!S_ISREG(status.st_mode)) return fail(Error::failed_precondition("{} is not a regular file", source.string()));
  // The name may belong to another file by now, with another size.
  auto reader = disk::PosixDisk().open_reader(path_of_descriptor(file.get()));
  if (!reader) return fail(Error::internal("{}: {}", source.string(), reader.error().message()));
  Result<Content> content = read_content(**reader, static_cast<std::uint64_t>(status.st_size), copy);
  if (!content) return fail(std::move(content).error().annotate(source.string()));
  return content;
}

Result<Content> copy_unsynced(const Path& source, const Path& copy) {
  std::error_code failed;
  if (std::filesystem::file_size(source, failed) > kPieceBytes && !failed) return read_content(source, copy);
  // A restore opens the copy for writing.
  if (std::filesystem::copy_file(source, copy, failed))
    std::filesystem::permissions(copy, std::filesystem::perms::owner_read | std::filesystem::perms::owner_write,
                                 failed);
  if (failed)
    return fail(system_error(failed.value(), fmt::format("cannot copy {} to {}", source.string(), copy.string())));
  return read_content(copy);
}

Result<> sync_file_system(const Path& folder) {
  const UniqueFd opened(::open(folder.c_str(), O_RDONLY | O_CLOEXEC));
  if (opened && ::syncfs(opened.get()) == 0) return {};
  return fail(system_error(errno, "cannot write " + folder.string()));
}

Path path_of_descriptor(int descriptor) { return fmt::format("/proc/self/fd/{}", descriptor); }

Result<> sync_gradually(const Path& file) {
  const UniqueFd opened(::open(file.c_str(), O_WRONLY | O_CLOEXEC));
  if (!opened) return fail(system_error(errno, "cannot open " + file.string()));
  constexpr auto kPiece = static_cast<off_t>(kPieceBytes);
  constexpr unsigned kWriteAndWait = SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  bool written = true;
  for (off_t at = 0, end = ::lseek(opened.get(), 0, SEEK_END); written && at < end; at += kPiece) {
    written = ::sync_file_range(opened.get(), at, kPiece, kWriteAndWait) == 0 || errno == ENOSYS;
  }
  if (!written || ::fdatasync(opened.get()) != 0) return fail(system_error(errno, "cannot write " + file.string()));
  return {};
}

Result<std::vector<std::string>> names_in(const Path& folder) {
  std::vector<std::string> names;
  std::error_code failed;
  for (std::filesystem::directory_iterator at(folder, failed), end; !failed && at != end; at.increment(failed)) {
    names.push_back(at->path().filename());
  }
  if (failed) return fail(system_error(failed.value(), "cannot list " + folder.string()));
  std::ranges::sort(names);
  return names;
}

Result<> make_private_folder(const Path& folder) {
  std::error_code failed;
  if (std::filesystem::is_directory(folder, failed)) return {};
  std::filesystem::create_directories(folder.parent_path(), failed);
  if (failed || ::mkdir(folder.c_str(), S_IRWXU) != 0) {
    return fail(system_error(failed ? failed.value() : errno, "cannot create the directory " + folder.string()));
  }
  return disk::PosixDisk().sync_directory(folder.parent_path());
}

Result<> adopt_owner(const Path& path) {
  struct stat owner{};
  if (::geteuid() != 0 || ::stat(path.parent_path().c_str(), &owner) != 0 || owner.st_uid == 0) return {};
  Result<> given = give_tree(path, owner);
  return given ? given : fail(std::move(given).error().annotate(path.string()));
}

Result<> make_owned_folder(const Path& folder) {
  std::error_code ignored;
  Path first_new;
  for (Path at = folder; at.has_relative_path() && !std::filesystem::exists(at, ignored); at = at.parent_path())
    first_new = at;
  Result<> made = make_private_folder(folder);
  return made && !first_new.empty() ? adopt_owner(first_new) : made;
}

Result<> remove_tree(const Path& path) {
  std::error_code failed;
  std::filesystem::remove_all(path, failed);
  if (failed) return fail(system_error(failed.value(), "cannot remove " + path.string()));
  return {};
}

Path resolved(const Path& path) {
  std::error_code failed;
  const Path absolute = std::filesystem::absolute(path, failed);
  Path whole = std::filesystem::weakly_canonical(absolute, failed);
  if (failed) whole = absolute.lexically_normal();
  return whole.has_filename() ? whole : whole.parent_path();
}

bool lies_within(const Path& path, const Path& folder) {
  return std::mismatch(folder.begin(), folder.end(), path.begin(), path.end()).first == folder.end();
}

Result<> check_space(const Path& folder, std::uint64_t bytes) {
  std::error_code failed;
  const std::filesystem::space_info space = std::filesystem::space(folder, failed);
  // Some network file systems report no size. A write fails then, if it must.
  if (failed || space.capacity == 0 || space.available >= bytes + kSpareBytes) return {};
  return fail(
      Error::resource_exhausted("the disk of {} is too full: {} are free, and the data needs {} plus {} to spare; free "
                                "some space or choose another disk",
                                folder.string(), mebibytes(space.available), mebibytes(bytes), mebibytes(kSpareBytes)));
}

std::string mebibytes(std::uint64_t bytes) { return fmt::format("{:.1f} MiB", static_cast<double>(bytes) / (1 << 20)); }

}  // namespace skerry::platform::backup
