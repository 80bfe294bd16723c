// SPDX-License-Identifier: Apache-2.0
#include "platform/terminal/line_layout.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <functional>

namespace skerry::platform {
namespace {

constexpr std::size_t kContinuationIndent = 4;
// In a narrower window, wrapping would leave hardly any room for the text.
constexpr std::size_t kMinWrappedColumns = 40;
constexpr std::size_t kTabColumns = 8;

// An estimate: most characters from U+3000 on are East Asian or emoji, which are wide.
std::size_t columns_of(std::string_view text) {
  std::size_t columns = 0;
  for (const char byte : text) {
    const auto code = static_cast<unsigned char>(byte);
    if (code == '\t') {
      columns += kTabColumns;
    } else if ((code & 0xc0) != 0x80) {
      columns += code >= 0xe3 ? 2 : 1;
    }
  }
  return columns;
}

std::string wrapped_line(std::string_view line, std::size_t used, std::size_t indent, std::size_t columns) {
  if (columns < kMinWrappedColumns) return std::string(line);
  std::string wrapped;
  for (bool is_first = true; !line.empty(); is_first = false) {
    const std::size_t gap = std::min(line.find_first_not_of(' '), line.size());
    std::string_view word = line.substr(0, line.find(' ', gap));
    line.remove_prefix(word.size());
    if (!is_first && used + columns_of(word) > columns) {
      word.remove_prefix(gap);
      if (word.empty()) break;
      wrapped.append("\n").append(indent, ' ');
      used = indent;
    }
    wrapped += word;
    used += columns_of(word);
  }
  return wrapped;
}

std::string in_color(std::string_view text, int color) {
  return color == 0 ? std::string(text) : fmt::format("\x1b[{}m{}\x1b[0m", color, text);
}

// The instances of a service share a colour. Red and yellow are left to errors and warnings.
int color_of_label(std::string_view label) {
  static constexpr std::array<int, 7> kColors{32, 35, 36, 92, 94, 95, 96};
  const std::string_view service = label.substr(0, label.find_last_not_of("-0123456789") + 1);
  return kColors[std::hash<std::string_view>()(service) % kColors.size()];
}

}  // namespace

Tone tone_of(std::string_view text) {
  constexpr std::size_t kClockBytes = std::string_view("03:04:05.678 ").size();
  const bool is_record = text.size() > kClockBytes && text[2] == ':' && text[5] == ':' && text[8] == '.';
  if (is_record) text = text.substr(kClockBytes, std::string_view("WARNING").size());
  for (const std::string_view start : {"ERROR", "Error", "error", "FATAL", "*** fatal", "CMake Error"}) {
    if (text.starts_with(start)) return Tone::kError;
  }
  if (text.contains(": error") || text.contains(": fatal error") || text.contains("Error: ") ||
      text.contains(": cannot start: "))
    return Tone::kError;
  const bool warns = text.starts_with("WARN") || text.starts_with("warning") || text.contains(": warning");
  return warns ? Tone::kWarning : Tone::kPlain;
}

std::string lay_out(std::string_view label, std::string_view text, Tone tone, const LineLayout& layout) {
  constexpr std::array<int, 3> kToneColors{0, 33, 31};
  const std::string prefix = label.empty() ? "" : fmt::format("{:<{}} ", label, kLabelWidth);
  const int label_color = layout.has_colors && !label.empty() ? color_of_label(label) : 0;
  const int text_color = layout.has_colors ? kToneColors[static_cast<std::size_t>(tone)] : 0;
  std::string shown;
  for (;;) {
    const std::size_t end = text.find('\n');
    shown += in_color(prefix, label_color);
    shown +=
        in_color(wrapped_line(text.substr(0, end), prefix.size(), prefix.size() + kContinuationIndent, layout.columns),
                 text_color);
    if (end == std::string_view::npos) return shown;
    shown += '\n';
    text.remove_prefix(end + 1);
  }
}

}  // namespace skerry::platform
