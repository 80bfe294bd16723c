// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/files/tree.h"

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "skerry/async/blocking.h"

namespace skerry::http::internal {
namespace {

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

Result<OpenFile> FileTree::open_now(const std::string& path, WaitForDisk wait) const {
  const auto failed = [](int error) {
    return skerry::fail(error == EAGAIN ? Error::aborted("the path is not in the kernel's cache") : open_error(error));
  };
  auto opened = open_beneath(root_.c_str(), path, links_, wait);
  if (!opened) return failed(opened.error());
  OpenFile file{.fd = *std::move(opened)};
  if (::fstat(file.fd.get(), &file.status) != 0) return failed(errno);
  if (!file.is_folder() && !S_ISREG(file.status.st_mode)) return skerry::fail(not_there());
  return file;
}

Task<OpenFile> FileTree::open(std::string path) const {
  Result<OpenFile> file = open_now(path, WaitForDisk::kNo);
  if (!file && must_wait(file.error())) {
    file = co_await blocking([this, path = std::move(path)] { return open_now(path, WaitForDisk::kYes); }).result();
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
