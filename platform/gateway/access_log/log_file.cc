// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/access_log/log_file.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdio>

namespace skerry::platform::gateway {
namespace {

constexpr int kMaxLogStallMilliseconds = 1000;

/// The size of the leading whole lines that fit into `max_bytes`.
std::size_t whole_lines_within(std::string_view lines, std::size_t max_bytes) {
  return lines.substr(0, max_bytes).rfind('\n') + 1;  // npos + 1 is 0
}

}  // namespace

Result<> LogFile::append(std::string_view& lines) {
  Result<> outcome = reopen_if_moved();
  if (std::string_view end = "\n"; outcome && is_within_line_) outcome = write_some(end, 1);
  while (outcome && !lines.empty()) {
    struct stat status{};
    std::size_t size = lines.size();
    if (::fstat(file_.get(), &status) != 0 || !S_ISREG(status.st_mode)) {
      // Up to PIPE_BUF, a write to a ready pipe neither blocks nor interleaves with other output.
      size = whole_lines_within(lines, PIPE_BUF);
      if (size == 0) size = std::min<std::size_t>(lines.size(), PIPE_BUF);
    } else if (options_.max_bytes > 0 && !options_.path.empty() && !is_within_line_) {
      const auto used = static_cast<std::uint64_t>(status.st_size);
      size = whole_lines_within(lines, options_.max_bytes - std::min(used, options_.max_bytes));
      if (size == 0 && used == 0) size = lines.find('\n') + 1;
    }
    outcome = size > 0 ? write_some(lines, size) : rotate();
  }
  return outcome;
}

Result<> LogFile::write_some(std::string_view& lines, std::size_t size) {
  pollfd ready{.fd = file_.get(), .events = POLLOUT, .revents = 0};
  const int polled = ::poll(&ready, 1, kMaxLogStallMilliseconds);
  if (polled == 0) return fail(Error::unavailable("the reader of the log is not keeping up"));
  const ssize_t written = polled < 0 ? -1 : ::write(file_.get(), lines.data(), size);
  if (written < 0 && (errno == EINTR || errno == EAGAIN)) return {};
  if (written <= 0) return fail(system_error(errno, "cannot write"));
  is_within_line_ = lines[static_cast<std::size_t>(written) - 1] != '\n';
  lines.remove_prefix(static_cast<std::size_t>(written));
  return {};
}

Result<> LogFile::reopen_if_moved() {
  const char* path = options_.path.c_str();
  if (file_) {
    struct stat opened{};
    struct stat named{};
    if (options_.path.empty()) return {};
    const bool both_exist = ::fstat(file_.get(), &opened) == 0 && ::stat(path, &named) == 0;
    if (both_exist && opened.st_ino == named.st_ino && opened.st_dev == named.st_dev) return {};
    file_.reset();
  }
  file_.reset(options_.path.empty() ? ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0)
                                    : ::open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0640));
  if (!file_) return fail(system_error(errno, "cannot open the file"));
  return {};
}

Result<> LogFile::rotate() {
  for (unsigned number = options_.max_files; number > 0; --number) {
    const std::string from = number == 1 ? options_.path : fmt::format("{}.{}", options_.path, number - 1);
    const std::string to = fmt::format("{}.{}", options_.path, number);
    if (std::rename(from.c_str(), to.c_str()) != 0 && errno != ENOENT)
      return fail(system_error(errno, "cannot rotate the file"));
  }
  return reopen_if_moved();
}

}  // namespace skerry::platform::gateway
