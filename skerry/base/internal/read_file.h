// SPDX-License-Identifier: Apache-2.0
//
// Reads a whole file of bounded size. Files that a simulation must see go through skerry/disk instead.
//
//   Result<std::string> bytes = read_file("skerry.yaml", 1 << 20);
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>

#include "skerry/base/result.h"

namespace skerry {

/// Returns the file's bytes, or RESOURCE_EXHAUSTED if there are more than `max_bytes`. Blocks. Error messages start
/// with the path.
Result<std::string> read_file(const std::filesystem::path& path, std::size_t max_bytes);

/// Returns a file in /proc or /sys, or a similar one that may be gone at any moment. Empty if it cannot be read.
std::string read_status_file(const std::filesystem::path& path);

}  // namespace skerry
