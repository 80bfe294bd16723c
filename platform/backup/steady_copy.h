// SPDX-License-Identifier: Apache-2.0
//
// Copies a file that its service may be writing, so that the copy is a state that the file really had.
#pragma once

#include <optional>

#include "platform/backup/files.h"

namespace skerry::platform::backup {

struct SteadyCopy {
  /// Unset, and without a copy, if the file was cut short under the last attempt.
  std::optional<Content> content;
  /// False if the file changed under every attempt. Appending is no change.
  bool is_whole = false;
};

/// Reads the file a second time, and starts again if it differs. `earlier_bytes` is a size that it had before. Blocks.
Result<SteadyCopy> copy_steadily(const Path& source, const Path& copy, std::uint64_t earlier_bytes);

}  // namespace skerry::platform::backup
