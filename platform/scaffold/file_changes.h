// SPDX-License-Identifier: Apache-2.0
//
// Writes several files of a user's project: all of them, or none.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform::scaffold {

struct FileChange {
  std::filesystem::path path;
  std::string text;
  /// What the file holds now. Without it, the file must not exist.
  std::optional<std::string> old_text = {};
};

/// Paths start at `directory`. Creates missing directories. Existing files are replaced last and atomically; they keep
/// their permissions, and symbolic links to them stay links. Undoes everything after an error.
Result<> apply_changes(const std::filesystem::path& directory, const std::vector<FileChange>& changes);

}  // namespace skerry::platform::scaffold
