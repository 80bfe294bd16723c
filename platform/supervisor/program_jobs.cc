// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/program_jobs.h"

#include <cerrno>
#include <fstream>
#include <string_view>

#include "skerry/base/error.h"
#include "skerry/schedule/internal/jobs_mark.h"

namespace skerry::platform {

Result<bool> program_has_jobs(const std::string& path) {
  constexpr std::string_view kMark = skerry::internal::kJobsMark;
  constexpr std::streamsize kBlockBytes = 64 * 1024;
  std::ifstream file(path, std::ios::binary);
  // The end of the previous block, and then the current one.
  std::string window(kMark.size() + kBlockBytes, '\0');
  while (file) {
    file.read(window.data() + kMark.size(), kBlockBytes);
    if (std::string_view(window.data(), kMark.size() + static_cast<std::size_t>(file.gcount())).contains(kMark))
      return true;
    window.copy(window.data(), kMark.size(), kBlockBytes);
  }
  if (!file.eof()) return fail(system_error(errno, "cannot read the program to see whether it has jobs"));
  return false;
}

}  // namespace skerry::platform
