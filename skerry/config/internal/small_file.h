// SPDX-License-Identifier: Apache-2.0
//
// Reads a whole file of bounded size, such as a configuration file or a secret.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>

#include "skerry/base/result.h"

namespace skerry::config::internal {

/// Returns the file's bytes, or RESOURCE_EXHAUSTED if there are more than `max_bytes`. Blocks. Error messages start
/// with the path.
Result<std::string> read_small_file(const std::filesystem::path& path, std::size_t max_bytes);

}  // namespace skerry::config::internal
