// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/internal/small_file.h"

#include <cerrno>
#include <fstream>

namespace skerry::config::internal {

Result<std::string> read_small_file(const std::filesystem::path& path, std::size_t max_bytes) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return fail(system_error(errno, path.string()));
  std::string bytes(max_bytes + 1, '\0');
  file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  if (file.bad()) return fail(system_error(errno, path.string()));
  bytes.resize(static_cast<std::size_t>(file.gcount()));
  if (bytes.size() > max_bytes) {
    return fail(Error::resource_exhausted("{} is longer than {} bytes", path.string(), max_bytes));
  }
  return bytes;
}

}  // namespace skerry::config::internal
