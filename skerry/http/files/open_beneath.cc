// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/files/open_beneath.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <climits>
#include <vector>

namespace skerry::http::internal {
namespace {

using OpenedPath = std::expected<UniqueFd, int>;

// Without O_NONBLOCK a named pipe would wait for its writer.
constexpr int kFileFlags = O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
constexpr int kFolderFlags = O_PATH | O_DIRECTORY | O_CLOEXEC;
// The kernel's own limit.
constexpr int kMaxFollowedLinks = 40;

// The values of openat2(2), which older kernel headers lack.
constexpr long kOpenat2Call = 437;
constexpr std::uint64_t kResolveNoMagicLinks = 0x02;
constexpr std::uint64_t kResolveNoSymlinks = 0x04;
constexpr std::uint64_t kResolveBeneath = 0x08;
constexpr std::uint64_t kResolveCached = 0x20;

OpenedPath fd_or_errno(int fd) {
  if (fd < 0) return std::unexpected(errno);
  return UniqueFd(fd);
}

OpenedPath open_in_kernel(int folder, const char* path, std::uint64_t flags, std::uint64_t resolve) {
  const std::array<std::uint64_t, 3> how{flags, 0, resolve};
  return fd_or_errno(static_cast<int>(::syscall(kOpenat2Call, folder, path, how.data(), sizeof how)));
}

// Linux answers ENOSYS before 5.6 and EINVAL before 5.12, and an old container runtime answers EPERM.
bool kernel_resolves_paths() {
  static const bool kResolves = [] {
    const OpenedPath probe = open_in_kernel(AT_FDCWD, "/", kFolderFlags, kResolveCached);
    return probe || (probe.error() != ENOSYS && probe.error() != EINVAL && probe.error() != EPERM);
  }();
  return kResolves;
}

// The kernel never follows a link or ".." here, so no concurrent rename can lead out of the root.
OpenedPath open_name_by_name(UniqueFd root, std::string rest, int links_left) {
  if (rest.starts_with('/')) return std::unexpected(EXDEV);
  std::vector<UniqueFd> folders;
  folders.push_back(std::move(root));
  while (!rest.empty()) {
    const std::string name = rest.substr(0, rest.find('/'));
    rest.erase(0, name.empty() ? 1 : name.size());
    if (name.empty() || name == ".") continue;
    if (name == "..") {
      folders.pop_back();
      if (folders.empty()) return std::unexpected(EXDEV);
      continue;
    }
    const int folder = folders.back().get();
    OpenedPath next =
        fd_or_errno(::openat(folder, name.c_str(), O_NOFOLLOW | (rest.empty() ? kFileFlags : kFolderFlags)));
    if (next && rest.empty()) return next;
    if (next) {
      folders.push_back(*std::move(next));
      continue;
    }
    std::array<char, PATH_MAX> target{};
    const ssize_t size = ::readlinkat(folder, name.c_str(), target.data(), target.size());
    if (size <= 0) return next;
    if (links_left-- == 0) return std::unexpected(ELOOP);
    if (target.front() == '/') return std::unexpected(EXDEV);
    rest.insert(0, target.data(), static_cast<std::size_t>(size));
  }
  return fd_or_errno(::openat(folders.back().get(), ".", kFileFlags));
}

}  // namespace

std::expected<UniqueFd, int> open_beneath(const char* root, const std::string& path, SymbolicLinks links,
                                          WaitForDisk wait) {
  const char* name = path.empty() ? "." : path.c_str();
  if (kernel_resolves_paths()) {
    std::uint64_t resolve = wait == WaitForDisk::kNo ? kResolveCached : 0;
    OpenedPath folder = open_in_kernel(AT_FDCWD, root, kFolderFlags, resolve);
    if (!folder) return folder;
    if (links != SymbolicLinks::kAnywhere) resolve |= kResolveBeneath;
    if (links == SymbolicLinks::kNever) resolve |= kResolveNoSymlinks;
    return open_in_kernel(folder->get(), name, kFileFlags, resolve | kResolveNoMagicLinks);
  }
  if (wait == WaitForDisk::kNo) return std::unexpected(EAGAIN);
  OpenedPath folder = fd_or_errno(::open(root, kFolderFlags));
  if (!folder) return folder;
  if (links == SymbolicLinks::kAnywhere) return fd_or_errno(::openat(folder->get(), name, kFileFlags));
  return open_name_by_name(*std::move(folder), name, links == SymbolicLinks::kNever ? 0 : kMaxFollowedLinks);
}

}  // namespace skerry::http::internal
