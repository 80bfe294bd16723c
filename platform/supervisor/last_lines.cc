// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/last_lines.h"

#include <algorithm>
#include <array>
#include <utility>

#include "platform/terminal/printed_log.h"
#include "platform/terminal/terminal.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"

namespace skerry::platform {
namespace {

constexpr std::string_view kLiveTasksStart = "*** live tasks";

std::string kept_line(std::string_view line) {
  std::string kept;
  append_valid_utf8(kept, readable_line(line, local_utc_offset()).substr(0, LastLines::kMaxLineBytes));
  return kept;
}

// An abort or a bad pointer usually strikes inside a library, below the function that is at fault.
bool is_own_frame(std::string_view frame) {
  const auto starts = [frame](std::string_view start) { return frame.starts_with(start); };
  const auto has = [frame](std::string_view part) { return frame.contains(part); };
  return frame.contains(" at ") &&
         std::ranges::none_of(std::to_array<std::string_view>({"_", "0x", "std::", "skerry::", "abort ", "raise "}),
                              starts) &&
         std::ranges::none_of(std::to_array<std::string_view>(
                                  {"/include/c++/", "sysdeps/", "./nptl/", "./assert/", "./malloc/", "./libio/"}),
                              has);
}

}  // namespace

void LastLines::add(std::string line) {
  if (line.starts_with(kCrashReportStart)) {
    part_ = Part::kCrashHead;
    crash_.clear();
    lines_after_crash_ = 0;
  } else if (part_ == Part::kCrashHead && (line.starts_with(kLiveTasksStart) || crash_.size() == kMaxCrashLines)) {
    part_ = Part::kCrashRest;
  }
  if (part_ != Part::kOutput && line.starts_with(kCrashReportEnd)) {
    part_ = Part::kOutput;
    lines_after_crash_ = 0;
    return;
  }
  // The other threads of a crashing process go on logging.
  const bool is_report = part_ != Part::kOutput && !line.starts_with('{');
  // A report that was cut off must not swallow the output of a program that goes on.
  const bool is_task_line =
      line.empty() || line.starts_with(' ') || line.starts_with("task ") || line.starts_with("***");
  if (is_report && part_ == Part::kCrashRest && is_task_line) return;
  if (is_report && part_ == Part::kCrashHead) {
    crash_.push_back(kept_line(line));
  } else if (!crash_.empty() && ++lines_after_crash_ > kMaxLines && !line.starts_with('{')) {
    crash_.clear();
    part_ = Part::kOutput;
  }
  lines_.push_back(std::move(line));
  while (lines_.size() > kMaxLines + crash_.size()) lines_.pop_front();
}

std::vector<std::string> LastLines::readable(std::size_t count) const {
  std::vector<std::string> lines;
  for (std::size_t i = lines_.size() - std::min(lines_.size(), count); i < lines_.size(); ++i) {
    lines.push_back(kept_line(lines_[i]));
  }
  return lines;
}

std::optional<CrashStatus> LastLines::crash() const {
  if (crash_.empty()) return std::nullopt;
  CrashStatus crash{.stack = crash_};
  std::vector<std::string_view> frames;
  for (const std::string_view line : crash_) {
    const auto take = [line](std::string_view start, std::string& field) {
      if (field.empty() && line.starts_with(start)) field = line.substr(start.size());
    };
    if (line.starts_with("    ")) frames.push_back(trim(line));
    take("  request ", crash.request);
    take("  trace ", crash.trace_id);
  }
  const auto own = std::ranges::find_if(frames, is_own_frame);
  if (!frames.empty()) crash.frame = own != frames.end() ? *own : frames.front();
  return crash;
}

}  // namespace skerry::platform
