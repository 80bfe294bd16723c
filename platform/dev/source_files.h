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
#include <string>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform {

/// The maximum number of directory entries that one snapshot visits.
inline constexpr std::size_t kMaxWatchedEntries = 100'000;

/// The inode, the size and the modification time.
using FileStamp = std::array<std::int64_t, 4>;
using SourceFiles = std::map<std::filesystem::path, FileStamp>;

/// A pattern is as for fnmatch(3). One with a slash is matched against the path from `folder`, and any other against
/// the name.
struct SourceFilter {
  /// Empty: the sources and build files of C++. Otherwise, the usual outputs of programs and editors do not count.
  std::vector<std::string> files = {};
  /// Also for directories.
  std::vector<std::string> ignored = {};
  std::filesystem::path folder = {};
  /// Absolute and normal: the project's own files, and the data directory.
  std::vector<std::filesystem::path> skipped = {};
};

/// Nullopt unless the path is a regular file. Blocks.
std::optional<FileStamp> stamp_of(const std::filesystem::path& file);

/// Lists the files among `paths`, and those that pass the filter below the directories among them, except in hidden
/// directories and build directories. Ignores missing paths. Blocks. Errors: RESOURCE_EXHAUSTED beyond `max_entries`.
Result<SourceFiles> list_source_files(const std::vector<std::filesystem::path>& paths,
                                      std::size_t max_entries = kMaxWatchedEntries, const SourceFilter& filter = {});

}  // namespace skerry::platform
