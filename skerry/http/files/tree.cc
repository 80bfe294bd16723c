// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/files/tree.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "skerry/async/blocking.h"

namespace skerry::http::internal {
namespace {

/// glibc has no wrapper before 2.42.
int openat2(int folder, const char* path, std::uint64_t flags, std::uint64_t resolve) {
  open_how how{};
  how.flags = flags | O_CLOEXEC;
  how.resolve = resolve;
  return static_cast<int>(::syscall(SYS_openat2, folder, path, &how, sizeof how));
}

Error not_there() { return Error::not_found("file not found"); }

Error open_error(int error) {
  switch (error) {
    case EMFILE:
    case ENFILE:
    case ENOMEM:
    case ENOSYS:
      return system_error(error, "open");
    default:
      return not_there();
  }
}

/// Whether the lookup missed the cache and must block on another thread.
bool must_wait(const Error& error) { return error.code() == Code::kAborted; }

}  // namespace

Result<OpenFile> FileTree::open_now(const std::string& path, Wait wait) const {
  const std::uint64_t cached = wait == Wait::kNo ? RESOLVE_CACHED : 0;
  const auto failed = [](int error) {
    return skerry::fail(error == EAGAIN ? Error::aborted("the path is not in the kernel's cache") : open_error(error));
  };
  const UniqueFd root(openat2(AT_FDCWD, root_.c_str(), O_PATH | O_DIRECTORY, cached));
  if (!root) return failed(errno);
  std::uint64_t resolve = cached | RESOLVE_NO_MAGICLINKS;
  if (links_ == SymbolicLinks::kInside) resolve |= RESOLVE_BENEATH;
  if (links_ == SymbolicLinks::kNever) resolve |= RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS;
  // Without O_NONBLOCK a named pipe would wait for its writer.
  OpenFile file{.fd = UniqueFd(
                    openat2(root.get(), path.empty() ? "." : path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY, resolve))};
  if (!file.fd) return failed(errno);
  if (::fstat(file.fd.get(), &file.status) != 0) return failed(errno);
  if (!file.is_folder() && !S_ISREG(file.status.st_mode)) return skerry::fail(not_there());
  return file;
}

Task<OpenFile> FileTree::open(std::string path) const {
  Result<OpenFile> file = open_now(path, Wait::kNo);
  if (!file && must_wait(file.error())) {
    file = co_await blocking([this, path = std::move(path)] { return open_now(path, Wait::kYes); }).result();
  }
  co_return co_await std::move(file);
}

Result<std::vector<std::string>> list_folder(const OpenFile& folder, bool hidden) {
  std::vector<std::string> names;
  std::error_code error;
  // List the open directory, even if its path now points elsewhere.
  std::filesystem::directory_iterator entry(fmt::format("/proc/self/fd/{}", folder.fd.get()), error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    std::string name = entry->path().filename().string();
    if (name.starts_with('.') && !hidden) continue;
    std::error_code unknown;
    if (std::filesystem::is_directory(entry->symlink_status(unknown))) name.push_back('/');
    names.push_back(std::move(name));
  }
  if (error) return fail(system_error(error.value(), "list a directory"));
  std::ranges::sort(names);
  return names;
}

}  // namespace skerry::http::internal
