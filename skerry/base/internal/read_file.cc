// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/read_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "skerry/base/unique_fd.h"

namespace skerry {

Result<std::string> read_file(const std::filesystem::path& path, std::size_t max_bytes) {
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat status{};
  if (!file || ::fstat(file.get(), &status) != 0) return fail(system_error(errno, path.native()));
  std::string bytes;
  // Only a hint: pipes and the kernel's files have no size.
  bytes.reserve(std::min(static_cast<std::size_t>(status.st_size), max_bytes));
  std::array<char, 16 * 1024> block;
  while (const ssize_t size = ::read(file.get(), block.data(), block.size())) {
    if (size < 0 && errno == EINTR) continue;
    if (size < 0) return fail(system_error(errno, path.native()));
    bytes.append(block.data(), static_cast<std::size_t>(size));
    if (bytes.size() > max_bytes)
      return fail(Error::resource_exhausted("{} is longer than {} bytes", path.native(), max_bytes));
  }
  return bytes;
}

std::string read_status_file(const std::filesystem::path& path) {
  constexpr std::size_t kMaxStatusBytes = std::size_t{8} << 20;
  return read_file(path, kMaxStatusBytes).value_or("");
}

}  // namespace skerry
