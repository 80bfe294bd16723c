// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/config/line_diff.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

namespace skerry::platform {
namespace {

constexpr std::size_t kContextLines = 3;
// Beyond this many pairs of lines, the changed part is shown as removed and added whole.
constexpr std::size_t kMaxComparedPairs = 16'000'000;

struct DiffLine {
  char sign;
  std::string_view text;
};

// Each line keeps its line break.
std::vector<std::string_view> split_after_breaks(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    lines.push_back(text.substr(0, std::min(text.find('\n'), text.size()) + 1));
    text.remove_prefix(lines.back().size());
  }
  return lines;
}

// Follows the longest common subsequence.
void align_lines(std::span<const std::string_view> old, std::span<const std::string_view> next,
                 std::vector<DiffLine>& lines) {
  std::size_t i = 0;
  std::size_t j = 0;
  if (old.size() * next.size() <= kMaxComparedPairs) {
    const std::size_t width = next.size() + 1;
    std::vector<std::uint16_t> common((old.size() + 1) * width);
    for (std::size_t a = old.size(); a-- > 0;) {
      for (std::size_t b = next.size(); b-- > 0;) {
        common[a * width + b] = old[a] == next[b] ? static_cast<std::uint16_t>(common[(a + 1) * width + b + 1] + 1)
                                                  : std::max(common[(a + 1) * width + b], common[a * width + b + 1]);
      }
    }
    while (i < old.size() && j < next.size()) {
      if (old[i] == next[j]) {
        lines.push_back({' ', old[i++]});
        ++j;
      } else if (common[(i + 1) * width + j] >= common[i * width + j + 1]) {
        lines.push_back({'-', old[i++]});
      } else {
        lines.push_back({'+', next[j++]});
      }
    }
  }
  while (i < old.size()) lines.push_back({'-', old[i++]});
  while (j < next.size()) lines.push_back({'+', next[j++]});
}

std::vector<DiffLine> diff_lines(std::string_view before, std::string_view after) {
  const std::vector<std::string_view> old = split_after_breaks(before);
  const std::vector<std::string_view> next = split_after_breaks(after);
  const std::size_t shorter = std::min(old.size(), next.size());
  std::size_t head = 0;
  std::size_t tail = 0;
  while (head < shorter && old[head] == next[head]) ++head;
  while (head + tail < shorter && old[old.size() - 1 - tail] == next[next.size() - 1 - tail]) ++tail;
  std::vector<DiffLine> lines;
  for (const std::string_view line : std::span(old).first(head)) lines.push_back({' ', line});
  align_lines(std::span(old).subspan(head, old.size() - head - tail),
              std::span(next).subspan(head, next.size() - head - tail), lines);
  for (const std::string_view line : std::span(old).last(tail)) lines.push_back({' ', line});
  return lines;
}

}  // namespace

std::string unified_diff(std::string_view before, std::string_view after) {
  const std::vector<DiffLine> lines = diff_lines(before, after);
  const auto is_shown = [&](std::size_t at) {
    const std::size_t first = at - std::min(at, kContextLines);
    return std::ranges::any_of(std::span(lines).subspan(first, std::min(lines.size(), at + kContextLines + 1) - first),
                               [](const DiffLine& line) { return line.sign != ' '; });
  };
  std::string diff;
  for (std::size_t at = 0, old_done = 0, next_done = 0; at < lines.size(); ++at, ++old_done, ++next_done) {
    std::string hunk;
    std::size_t old_count = 0;
    std::size_t next_count = 0;
    for (; at < lines.size() && is_shown(at); ++at) {
      const auto [sign, text] = lines[at];
      hunk += fmt::format("{}{}{}", sign, text, text.ends_with('\n') ? "" : "\n\\ No newline at end of file\n");
      old_count += sign != '+' ? 1 : 0;
      next_count += sign != '-' ? 1 : 0;
    }
    if (hunk.empty()) continue;
    diff += fmt::format("@@ -{},{} +{},{} @@\n{}", old_done + (old_count > 0 ? 1 : 0), old_count,
                        next_done + (next_count > 0 ? 1 : 0), next_count, hunk);
    old_done += old_count;
    next_done += next_count;
  }
  return diff;
}

}  // namespace skerry::platform
