// SPDX-License-Identifier: Apache-2.0
//
// Writes tar archives in POSIX's pax format. They have no times or owners, so the same files give the same bytes.
#pragma once

#include <cstddef>
#include <map>
#include <string>

namespace skerry::platform::image {

/// The most that the files of one layer may hold. Images are put together in memory.
inline constexpr std::size_t kMaxLayerBytes = 1024 * 1024 * 1024;
inline constexpr unsigned kExecutableMode = 0755;

struct ArchivedFile {
  std::string bytes = {};
  unsigned mode = 0644;
};

/// By relative path. That of a directory ends with a slash.
using Files = std::map<std::string, ArchivedFile>;

/// Adds the parent directories that are missing.
std::string tar_of(Files files);

}  // namespace skerry::platform::image
