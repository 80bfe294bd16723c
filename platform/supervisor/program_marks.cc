// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/program_marks.h"

#include <cerrno>
#include <fstream>
#include <string_view>

#include "skerry/base/error.h"
#include "skerry/process/internal/description.h"
#include "skerry/schedule/internal/jobs_mark.h"

namespace skerry::platform {

Result<ProgramMarks> read_program_marks(const std::string& path) {
  constexpr std::size_t kMaxMarkBytes = 64;
  constexpr std::streamsize kBlockBytes = 64 * 1024;
  std::ifstream file(path, std::ios::binary);  // tidy: allow(read) a program is too large to hold
  // The end of the previous block, and then the current one.
  std::string window(kMaxMarkBytes + kBlockBytes, '\0');
  ProgramMarks marks;
  while (file) {
    file.read(window.data() + kMaxMarkBytes, kBlockBytes);
    const std::string_view text(window.data(), kMaxMarkBytes + static_cast<std::size_t>(file.gcount()));
    marks.has_jobs |= text.contains(skerry::internal::kJobsMark);
    marks.describes_itself |= text.contains(skerry::internal::kDescribeMark);
    window.copy(window.data(), kMaxMarkBytes, kBlockBytes);
  }
  if (!file.eof()) return fail(system_error(errno, "cannot read the program " + path));
  return marks;
}

}  // namespace skerry::platform
