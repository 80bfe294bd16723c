// SPDX-License-Identifier: Apache-2.0
//
// FileReader is a body made of ranges of an open file, with text between them. Connections without TLS use sendfile;
// others read the data. A worker never blocks on the disk: the blocking pool first reads data that is not in the page
// cache.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "skerry/base/unique_fd.h"
#include "skerry/http/body.h"
#include "skerry/net/stream.h"

namespace skerry::http::internal {

class FileReader final : public BodyReader {
 public:
  /// Literal text followed by a file range.
  struct Part {
    std::string text = {};
    std::uint64_t offset = 0;
    std::uint64_t size = 0;
  };

  FileReader(UniqueFd file, std::vector<Part> parts)
      : file_(std::make_shared<const UniqueFd>(std::move(file))), parts_(std::move(parts)) {}

  Task<std::optional<std::string>> read() override;
  Headers& trailers() override { return trailers_; }
  FileReader* file() override { return this; }

  /// Returns the next literal text; empty if a file range is next, or at the end.
  std::string take_text();
  /// Returns the next cached slice of the file, at most kSliceBytes, or nullopt at the end. Precondition: take_text()
  /// returned an empty string.
  Task<std::optional<net::FileSlice>> read_slice();

  /// Bytes sent between yields.
  static constexpr std::uint64_t kSliceBytes = 1024 * 1024;
  /// Bytes per read.
  static constexpr std::uint64_t kChunkBytes = 128 * 1024;

 private:
  /// Moves to the next part with something left; nullptr at the end.
  Part* current();

  /// Shared with in-flight slices, which keep the file open.
  std::shared_ptr<const UniqueFd> file_;
  std::vector<Part> parts_;
  std::size_t index_ = 0;
  Headers trailers_;
};

/// Reads the range if it is in the page cache; otherwise returns an empty string.
std::string read_cached(int fd, std::uint64_t offset, std::size_t size);

}  // namespace skerry::http::internal
