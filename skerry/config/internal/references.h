// SPDX-License-Identifier: Apache-2.0
//
// References in the values of a project file, which keep secrets out of it: ${NAME}, ${NAME:-default},
// ${NAME:?message} and ${file:PATH}. They are expanded after the YAML is parsed, and only once, so a secret may hold
// any character. No error quotes a value.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::config::internal {

inline constexpr std::string_view kFileReference = "file:";

/// The text of a file without its final line endings.
Result<std::string> read_secret(const std::filesystem::path& path);

/// Expands the references in `text`; "$${" is a literal "${". Files are relative to `folder`. An unset variable or
/// unknown syntax is an error.
Result<std::string> expand_references(std::string_view text, const std::filesystem::path& folder);

}  // namespace skerry::config::internal
