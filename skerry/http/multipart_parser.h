// SPDX-License-Identifier: Apache-2.0
//
// MultipartParser splits a multipart body into parts (RFC 2046 section 5.1), without I/O. It is strict: lines must end
// in CRLF, no preamble may precede the first boundary, and each part is a named form field.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/http/headers.h"

namespace skerry::http {

struct MultipartLimits {
  std::size_t max_parts = 100;
  /// The total size of one part's headers.
  std::size_t max_part_head_bytes = 8 * 1024;
};

/// The longest boundary (RFC 2046 section 5.1.1).
inline constexpr std::size_t kMaxBoundaryBytes = 70;

enum class MultipartEvent : std::uint8_t {
  kNeedMore,  ///< The parser needs more input; call `append`.
  kPart,      ///< A part begins: see `headers`.
  kData,      ///< See `data`.
  kPartEnd,
  kEnd,  ///< The last part is complete. What follows is ignored.
};

class MultipartParser {
 public:
  /// Precondition: the boundary is not empty and at most kMaxBoundaryBytes long.
  explicit MultipartParser(std::string_view boundary, MultipartLimits limits = {})
      : limits_(limits), delimiter_("\r\n--" + std::string(boundary)) {}

  /// Adds input. Invalidates previously returned views.
  void append(std::string_view bytes);
  /// Returns the next event. Fails with INVALID_ARGUMENT for a malformed form, and RESOURCE_EXHAUSTED (413) if a limit
  /// is exceeded. Do not call it again after an error or kEnd.
  Result<MultipartEvent> next();

  /// The headers of the current part.
  Headers& headers() { return headers_; }
  /// The bytes of a kData event, valid until the next call.
  std::string_view data() const { return data_; }

 private:
  enum class State : std::uint8_t { kStart, kDelimiter, kHead, kBody };

  Result<MultipartEvent> read_start();
  Result<MultipartEvent> read_delimiter();
  Result<MultipartEvent> read_head();
  Result<MultipartEvent> read_body();
  std::string_view rest() const { return std::string_view(input_).substr(at_); }

  MultipartLimits limits_;
  std::string delimiter_;
  State state_ = State::kStart;
  /// Starts with CRLF so that the first boundary matches the same delimiter as the others.
  std::string input_ = "\r\n";
  std::size_t at_ = 0;
  std::size_t parts_ = 0;
  std::size_t head_bytes_ = 0;
  bool in_part_ = false;
  Headers headers_;
  std::string_view data_;
};

}  // namespace skerry::http
