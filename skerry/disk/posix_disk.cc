// SPDX-License-Identifier: Apache-2.0
#include "skerry/disk/posix_disk.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <tuple>

#include "skerry/disk/internal/simulated_disk.h"

namespace skerry::disk {
namespace {

constexpr mode_t kFileMode = 0600;
constexpr std::size_t kZerosAtOnce = std::size_t{64} << 10;

std::unexpected<Error> disk_failure(std::string_view action, const std::string& path) {
  const int error = errno;
  return fail(system_error(error, fmt::format("{} {}", action, path)));
}

int open_retrying(const std::string& path, int flags) {
  int fd = -1;
  do {
    fd = ::open(path.c_str(), flags | O_CLOEXEC, kFileMode);
  } while (fd < 0 && errno == EINTR);
  return fd;
}

class PosixFile final : public File {
 public:
  PosixFile(UniqueFd fd, std::string path, off_t end) : fd_(std::move(fd)), path_(std::move(path)), end_(end) {}

  Result<> append(std::string_view bytes) override { return write_at(end_, bytes); }

  Result<> sync() override {
    // No retry, even on EINTR: only a successful call guarantees anything about the data.
    if (::fdatasync(fd_.get()) != 0) return disk_failure("fdatasync", path_);
    return {};
  }

  // Writes zeros instead of only allocating: first use of allocated space changes the file's block map, which sync()
  // would have to make durable.
  Result<> reserve(std::uint64_t size) override {
    static constexpr std::array<char, kZerosAtOnce> kZeros{};
    off_t at = end_;
    while (size > 0) {
      const std::size_t length = std::min<std::uint64_t>(size, kZeros.size());
      if (auto written = write_at(at, {kZeros.data(), length}); !written) {
        std::ignore = ::ftruncate(fd_.get(), end_);
        return written;
      }
      size -= length;
    }
    return {};
  }

  Result<> truncate(std::uint64_t size) override {
    if (::ftruncate(fd_.get(), static_cast<off_t>(size)) != 0) return disk_failure("truncate", path_);
    end_ = static_cast<off_t>(size);
    return {};
  }

 private:
  // Advances `at` past the written bytes.
  Result<> write_at(off_t& at, std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t written = ::pwrite(fd_.get(), bytes.data(), bytes.size(), at);
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) return disk_failure("write", path_);
      at += written;
      bytes.remove_prefix(static_cast<std::size_t>(written));
    }
    return {};
  }

  UniqueFd fd_;
  std::string path_;
  off_t end_;
};

class PosixReader final : public Reader {
 public:
  PosixReader(UniqueFd fd, std::string path) : fd_(std::move(fd)), path_(std::move(path)) {}

  Result<> read(std::uint64_t offset, std::span<char> out) const override {
    while (!out.empty()) {
      const ssize_t got = ::pread(fd_.get(), out.data(), out.size(), static_cast<off_t>(offset));
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return disk_failure("read", path_);
      if (got == 0) return fail(Error::out_of_range("{} ends before byte {}", path_, offset + out.size()));
      out = out.subspan(static_cast<std::size_t>(got));
      offset += static_cast<std::uint64_t>(got);
    }
    return {};
  }

  bool read_cached(std::uint64_t offset, std::span<char> out) const override {
    // File systems without RWF_NOWAIT return an error, and all reads then fall back to read().
    while (!out.empty()) {
      const iovec into{out.data(), out.size()};
      const ssize_t got = ::preadv2(fd_.get(), &into, 1, static_cast<off_t>(offset), RWF_NOWAIT);
      if (got <= 0) return false;
      out = out.subspan(static_cast<std::size_t>(got));
      offset += static_cast<std::uint64_t>(got);
    }
    return true;
  }

 private:
  UniqueFd fd_;
  std::string path_;
};

Result<std::unique_ptr<File>> open_file(const std::string& path, int flags, std::string_view action) {
  UniqueFd fd(open_retrying(path, flags | O_WRONLY));
  if (!fd) return disk_failure(action, path);
  const off_t end = ::lseek(fd.get(), 0, SEEK_END);
  if (end < 0) return disk_failure("seek", path);
  return std::make_unique<PosixFile>(std::move(fd), path, end);
}

}  // namespace

Result<std::unique_ptr<File>> PosixDisk::create(const std::string& path) {
  if (Disk* simulated = internal::simulated_disk(path)) return simulated->create(path);
  return open_file(path, O_CREAT | O_EXCL, "create");
}

Result<std::unique_ptr<File>> PosixDisk::open(const std::string& path) {
  if (Disk* simulated = internal::simulated_disk(path)) return simulated->open(path);
  return open_file(path, 0, "open");
}

Result<std::string> PosixDisk::read(const std::string& path, std::uint64_t offset, std::size_t max_bytes) {
  if (Disk* simulated = internal::simulated_disk(path)) return simulated->read(path, offset, max_bytes);
  UniqueFd fd(open_retrying(path, O_RDONLY));
  if (!fd) return disk_failure("open", path);
  struct stat status{};
  if (::fstat(fd.get(), &status) != 0) return disk_failure("stat", path);
  const auto size = static_cast<std::uint64_t>(status.st_size);
  std::string bytes(std::min<std::uint64_t>(max_bytes, size > offset ? size - offset : 0), '\0');
  std::size_t filled = 0;
  while (filled < bytes.size()) {
    const ssize_t got =
        ::pread(fd.get(), bytes.data() + filled, bytes.size() - filled, static_cast<off_t>(offset + filled));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return disk_failure("read", path);
    if (got == 0) break;
    filled += static_cast<std::size_t>(got);
  }
  bytes.resize(filled);
  return bytes;
}

Result<std::unique_ptr<Reader>> PosixDisk::open_reader(const std::string& path) {
  if (Disk* simulated = internal::simulated_disk(path)) return simulated->open_reader(path);
  UniqueFd fd(open_retrying(path, O_RDONLY));
  if (!fd) return disk_failure("open", path);
  return std::make_unique<PosixReader>(std::move(fd), path);
}

Result<std::uint64_t> PosixDisk::size(const std::string& path) {
  if (Disk* simulated = internal::simulated_disk(path)) return simulated->size(path);
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return disk_failure("stat", path);
  return static_cast<std::uint64_t>(status.st_size);
}

Result<> PosixDisk::rename(const std::string& from, const std::string& to) {
  if (Disk* simulated = internal::simulated_disk(from)) return simulated->rename(from, to);
  if (::rename(from.c_str(), to.c_str()) != 0) return disk_failure("rename", from);
  return {};
}

Result<> PosixDisk::remove(const std::string& path) {
  if (Disk* simulated = internal::simulated_disk(path)) return simulated->remove(path);
  if (::unlink(path.c_str()) != 0) return disk_failure("remove", path);
  return {};
}

Result<std::vector<std::string>> PosixDisk::list(const std::string& directory) {
  if (Disk* simulated = internal::simulated_disk(directory)) return simulated->list(directory);
  std::error_code error;
  std::vector<std::string> names;
  for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end; it.increment(error))
    if (it->is_regular_file(error)) names.push_back(it->path().filename().string());
  if (error) return fail(system_error(error.value(), fmt::format("list {}", directory)));
  std::ranges::sort(names);
  return names;
}

Result<> PosixDisk::create_directories(const std::string& directory) {
  if (Disk* simulated = internal::simulated_disk(directory)) return simulated->create_directories(directory);
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) return fail(system_error(error.value(), fmt::format("create directory {}", directory)));
  // The name of a new directory is durable once its parent is synced.
  const auto parent = std::filesystem::path(directory).lexically_normal().parent_path();
  return sync_directory(parent.empty() ? "." : parent.string());
}

Result<> PosixDisk::sync_directory(const std::string& directory) {
  if (Disk* simulated = internal::simulated_disk(directory)) return simulated->sync_directory(directory);
  UniqueFd fd(open_retrying(directory, O_RDONLY | O_DIRECTORY));
  if (!fd) return disk_failure("open", directory);
  if (::fsync(fd.get()) != 0) return disk_failure("fsync", directory);
  return {};
}

Result<DirectoryLock> DirectoryLock::take(const std::string& directory) {
  if (internal::simulated_disk(directory) != nullptr) return DirectoryLock(UniqueFd());
  const std::string path = directory + "/lock";
  UniqueFd fd(open_retrying(path, O_RDWR | O_CREAT));
  if (!fd) return disk_failure("open", path);
  if (::flock(fd.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return disk_failure("lock", path);
    char holder[32] = {};
    const ssize_t length = ::pread(fd.get(), holder, sizeof holder - 1, 0);
    return fail(Error::failed_precondition(
        "the data directory {} is in use by process {}; stop that process or use another directory", directory,
        length > 0 ? holder : "(unknown)"));
  }
  // The PID is only for the message above and for operators; the actual lock is the flock.
  const std::string self = std::to_string(::getpid());
  if (::ftruncate(fd.get(), 0) != 0 || ::pwrite(fd.get(), self.data(), self.size(), 0) < 0)
    return disk_failure("write", path);
  return DirectoryLock(std::move(fd));
}

}  // namespace skerry::disk
