// SPDX-License-Identifier: Apache-2.0
//
// LogFile appends lines to a file, which it rotates by size, or to a pipe or standard output. It reopens a file that
// another program has moved away. Its calls block, and it is not thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/base/result.h"
#include "skerry/base/unique_fd.h"

namespace skerry::platform::gateway {

struct LogFileOptions {
  /// Empty for standard output.
  std::string path;
  /// 0 disables rotation.
  std::uint64_t max_bytes = 0;
  /// How many rotated files are kept: PATH.1, the newest, to PATH.N.
  unsigned max_files = 0;

  bool operator==(const LogFileOptions&) const = default;
};

class LogFile {
 public:
  explicit LogFile(LogFileOptions options) : options_(std::move(options)) {}

  /// Removes what it has written from `lines`. Fails if a pipe's reader accepts nothing for a second.
  Result<> append(std::string_view& lines);

 private:
  Result<> reopen_if_moved();
  Result<> rotate();
  Result<> write_some(std::string_view& lines, std::size_t size);

  const LogFileOptions options_;
  UniqueFd file_;
  /// A failure has left a partial line.
  bool is_within_line_ = false;
};

}  // namespace skerry::platform::gateway
