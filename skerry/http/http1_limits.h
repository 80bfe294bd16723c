// SPDX-License-Identifier: Apache-2.0
//
// Http1Limits bounds the size of received HTTP/1 messages; a message that exceeds a limit is rejected. Every value is a
// count or a number of bytes.
#pragma once

#include <cstddef>
#include <cstdint>

namespace skerry::http {

struct Http1Limits {
  /// The request line or status line, excluding CRLF. A longer request line gets 414.
  std::size_t max_start_line_bytes = 8 * 1024;
  /// The start line and all headers, including line endings; 431 if exceeded.
  std::size_t max_head_bytes = 32 * 1024;
  /// The number of headers; 431 if exceeded.
  std::size_t max_fields = 128;
  /// The decoded body; 413 if exceeded.
  std::uint64_t max_body_bytes = 64 * 1024 * 1024;
  /// One line with a chunk's size and extensions; 400 if exceeded.
  std::size_t max_chunk_line_bytes = 1024;
  /// All chunk extensions of one body; 400 if exceeded.
  std::size_t max_chunk_extension_bytes = 8 * 1024;
  /// All trailers of one body; 431 if exceeded.
  std::size_t max_trailer_bytes = 8 * 1024;
  /// The number of trailers; 431 if exceeded.
  std::size_t max_trailer_fields = 32;
  /// Interim (1xx) responses before the final one.
  std::size_t max_interim_responses = 16;
};

/// How many empty lines before a request line are ignored (RFC 9112 section 2.2).
inline constexpr std::size_t kMaxEmptyLinesBeforeRequest = 2;
/// Digits of a chunk size: 15 hexadecimal digits cannot overflow 64 bits.
inline constexpr std::size_t kMaxChunkSizeDigits = 15;
/// Digits of a Content-Length: 18 decimal digits cannot overflow 64 bits.
inline constexpr std::size_t kMaxContentLengthDigits = 18;

}  // namespace skerry::http
