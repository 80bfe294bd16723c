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
  /// A text, then that much of the file.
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

  /// The text that comes next; empty when that is a part of the file, or the end.
  std::string take_text();
  /// The next bytes of the file, which are in memory: at most kSliceBytes. Nullopt at the end. Precondition:
  /// take_text() gave nothing.
  Task<std::optional<net::FileSlice>> read_slice();

  /// What is sent in one go, before others have their turn.
  static constexpr std::uint64_t kSliceBytes = 1024 * 1024;
  /// What is read in one go.
  static constexpr std::uint64_t kChunkBytes = 128 * 1024;

 private:
  /// Moves to the next part with something left; nullptr at the end.
  Part* current();

  /// What is being sent keeps it open, too.
  std::shared_ptr<const UniqueFd> file_;
  std::vector<Part> parts_;
  std::size_t index_ = 0;
  Headers trailers_;
};

/// Reads that much of the file where it is in memory; an empty text where it is not.
std::string read_cached(int fd, std::uint64_t offset, std::size_t size);

}  // namespace skerry::http::internal
