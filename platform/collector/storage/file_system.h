// SPDX-License-Identifier: Apache-2.0
//
// What the stores ask the file system directly, because disk::Disk does not tell. The functions block.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace skerry::platform::collector {

/// Returns 0 if no inode is left, and the largest number if the file system does not tell.
std::uint64_t free_bytes_in(const std::string& directory);
/// free_bytes_in(), or its counterpart for a disk in memory.
using FreeSpace = std::function<std::uint64_t(const std::string& directory)>;

/// In whole seconds. Returns nullopt if the file system does not tell.
std::optional<std::chrono::system_clock::time_point> modification_time_of(const std::string& path);

}  // namespace skerry::platform::collector
