// SPDX-License-Identifier: Apache-2.0
//
// Range requests (RFC 9110 section 14): determines which bytes a client asks for.
//
//   auto ranges = parse_ranges("bytes=0-99,-50", 1000);  // {{0, 100}, {950, 50}}
//   if (!ranges) co_return Response(200, content);       // ignore the header
//   if (ranges->empty()) co_return Response(416);        // not satisfiable
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::http {

/// A Range header with more ranges is ignored.
inline constexpr std::size_t kMaxRanges = 16;

struct ByteRange {
  std::uint64_t offset = 0;
  /// In bytes; never 0.
  std::uint64_t size = 0;

  friend bool operator==(const ByteRange&, const ByteRange&) = default;
};

/// Parses a Range header for content of `size` bytes. Returns the ranges in request order, clamped to the content, or
/// an empty list if none is satisfiable. Returns nullopt if the header must be ignored: another unit, invalid syntax,
/// too many ranges, or ranges that add up to more than `size`.
std::optional<std::vector<ByteRange>> parse_ranges(std::string_view value, std::uint64_t size);

/// Formats Content-Range: "bytes 0-99/1000", or "bytes */1000" without a range, for a 416 response.
std::string content_range(const std::optional<ByteRange>& range, std::uint64_t size);

}  // namespace skerry::http
