// SPDX-License-Identifier: Apache-2.0
//
// Notices changed source files by comparing snapshots. Polling, unlike inotify, also works in the shared folders of
// virtual machines and containers.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform {

/// The maximum number of directory entries that one snapshot visits.
inline constexpr std::size_t kMaxWatchedEntries = 100'000;

/// The inode, the size and the modification time.
using FileStamp = std::array<std::int64_t, 4>;
using SourceFiles = std::map<std::filesystem::path, FileStamp>;

/// Nullopt unless the path is a regular file. Blocks.
std::optional<FileStamp> stamp_of(const std::filesystem::path& file);

/// Lists the files among `paths`, and the sources and build files below the directories among them, except in hidden
/// directories and build directories. Ignores missing paths. Blocks. Errors: RESOURCE_EXHAUSTED beyond `max_entries`.
Result<SourceFiles> list_source_files(const std::vector<std::filesystem::path>& paths,
                                      std::size_t max_entries = kMaxWatchedEntries);

}  // namespace skerry::platform
