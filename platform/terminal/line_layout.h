// SPDX-License-Identifier: Apache-2.0
//
// How a line of the combined log appears on a terminal: its label, where it wraps, and its colours. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace skerry::platform {

/// The width of the column of names.
inline constexpr std::size_t kLabelWidth = 12;

enum class Tone : std::uint8_t { kPlain, kWarning, kError };

struct LineLayout {
  /// Zero: do not wrap, as in a file or a pipe, where a record must stay on one line.
  std::size_t columns = 0;
  bool has_colors = false;
};

/// Whether a line from readable_line() reports an error or a warning.
Tone tone_of(std::string_view text);

/// Puts the label, unless it is empty, before each line of `text`. Wraps at spaces and indents the continuations.
std::string lay_out(std::string_view label, std::string_view text, Tone tone, const LineLayout& layout);

}  // namespace skerry::platform
