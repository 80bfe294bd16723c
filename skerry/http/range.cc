// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/range.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <limits>

#include "skerry/http/internal/characters.h"

namespace skerry::http {
namespace {

/// Accepts digits only. Saturates on 64-bit overflow, since no representation is that long.
std::optional<std::uint64_t> parse_position(std::string_view text) {
  if (text.empty() || !std::ranges::all_of(text, internal::is_digit)) return std::nullopt;
  std::uint64_t number = 0;
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), number);
  return problem == std::errc() ? number : std::numeric_limits<std::uint64_t>::max();
}

/// Parses one range. Returns size 0 if it is unsatisfiable, nullopt if it is malformed.
std::optional<ByteRange> parse_range(std::string_view text, std::uint64_t size) {
  const std::size_t dash = text.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const std::string_view from = text.substr(0, dash);
  const std::string_view to = text.substr(dash + 1);
  if (from.empty()) {
    const std::optional<std::uint64_t> suffix = parse_position(to);
    if (!suffix) return std::nullopt;
    const std::uint64_t length = std::min(*suffix, size);
    return ByteRange{size - length, length};
  }
  const std::optional<std::uint64_t> first = parse_position(from);
  const std::optional<std::uint64_t> last = to.empty() ? std::numeric_limits<std::uint64_t>::max() : parse_position(to);
  if (!first || !last || *last < *first) return std::nullopt;
  if (*first >= size) return ByteRange{};
  return ByteRange{*first, std::min(*last, size - 1) - *first + 1};
}

}  // namespace

std::optional<std::vector<ByteRange>> parse_ranges(std::string_view value, std::uint64_t size) {
  const std::size_t equals = value.find('=');
  if (equals == std::string_view::npos || !internal::equals_ignoring_case(value.substr(0, equals), "bytes")) {
    return std::nullopt;
  }
  value.remove_prefix(equals + 1);
  std::vector<ByteRange> ranges;
  std::size_t count = 0;
  std::uint64_t left = size;
  while (!value.empty()) {
    const std::size_t comma = std::min(value.find(','), value.size());
    const std::string_view text = internal::trim(value.substr(0, comma));
    value.remove_prefix(std::min(comma + 1, value.size()));
    if (text.empty()) continue;
    const std::optional<ByteRange> range = parse_range(text, size);
    if (!range || ++count > kMaxRanges || range->size > left) return std::nullopt;
    if (range->size == 0) continue;
    left -= range->size;
    ranges.push_back(*range);
  }
  // Some clients always request an initial range; serve empty content in full.
  if (count == 0 || size == 0) return std::nullopt;
  return ranges;
}

std::string content_range(const std::optional<ByteRange>& range, std::uint64_t size) {
  if (!range) return fmt::format("bytes */{}", size);
  return fmt::format("bytes {}-{}/{}", range->offset, range->offset + range->size - 1, size);
}

}  // namespace skerry::http
