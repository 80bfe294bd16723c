// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/log_summaries/logged_exception.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <initializer_list>
#include <span>

#include "platform/collector/analysis/log_patterns.h"
#include "skerry/base/internal/text.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::collector {
namespace {

using StackLines = std::span<const std::string_view>;
constexpr std::size_t kNowhere = std::string_view::npos;
constexpr std::string_view kCrashStart = "*** fatal signal ";
constexpr std::string_view kTracebackHead = "Traceback (most recent call last):";
constexpr std::string_view kTerminateStart = "terminate called after throwing an instance of '";

std::string_view text_before(std::string_view text, std::string_view mark) { return text.substr(0, text.find(mark)); }

std::string_view text_after(std::string_view text, std::string_view mark) {
  const std::size_t at = text.find(mark);
  return at == kNowhere ? std::string_view() : text.substr(at + mark.size());
}

std::string_view unindented(std::string_view line) { return trim_start(line, " \t"); }

bool is_indented(std::string_view line) { return line.starts_with(' ') || line.starts_with('\t'); }

std::vector<std::string_view> stack_lines(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    std::string_view line = text_before(text, "\n");
    text = text_after(text, "\n");
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (!unindented(line).empty()) lines.push_back(line);
  }
  return lines;
}

// "/srv/app/cart.js:31:7" becomes "cart.js".
std::string_view file_name_in(std::string_view place) {
  return text_before(place.substr(place.find_last_of("/\\") + 1), ":");
}

void add_frame(LoggedException& found, std::string_view function, std::string_view place) {
  // The address of code without a symbol differs from run to run, and so does that in the name of a Java lambda.
  function = text_before(function, "$$Lambda");
  if (function.starts_with("0x") || found.frames.size() == kMaxExceptionFrames) return;
  const std::string_view file = file_name_in(place);
  const std::string frame = telemetry::bounded_text(
      function.empty() || file.empty() ? fmt::format("{}{}", function, file) : fmt::format("{} ({})", function, file),
      kMaxExceptionTextBytes);
  if (!frame.empty() && std::ranges::find(found.frames, frame) == found.frames.end()) found.frames.push_back(frame);
}

// "TYPE: MESSAGE", perhaps after other words, or a type alone.
bool read_headline(LoggedException& found, std::string_view line) {
  for (std::string_view rest = line; !rest.empty(); rest = text_after(rest, " ")) {
    const std::string_view word = text_before(rest, " ");
    const std::string_view type = word.ends_with(':') ? word.substr(0, word.size() - 1) : word;
    const bool is_last = word.size() == rest.size() || text_after(rest, " ").starts_with('[');
    if (!(type.ends_with("Error") || type.ends_with("Exception")) || (type == word && !is_last)) continue;
    found.type = type;
    found.message = text_after(rest, ": ");
    return true;
  }
  return false;
}

// Python prints a group of exceptions behind bars, followed by its members. The first member stands for the group,
// whose own type and frames are the same for every failure of a TaskGroup.
std::vector<std::string_view> first_of_python_group(StackLines lines) {
  const auto is_divider = [](std::string_view line) { return unindented(line).starts_with("+--"); };
  // A traceback that follows the group is that of a later exception.
  const bool ends_with_group = is_divider(lines.back());
  std::vector<std::string_view> plain;
  for (const std::string_view line : lines) {
    if (ends_with_group && is_divider(line)) break;
    const std::string_view start = unindented(line);
    plain.push_back(start.starts_with("| ") || start.starts_with("+ ") ? start.substr(2) : line);
  }
  return plain;
}

// The last traceback of a chain is that of the exception that was raised in the end.
void read_python_stack(LoggedException& found, StackLines lines) {
  const auto is_frame = [](std::string_view line) { return unindented(line).starts_with("File \""); };
  std::size_t end = lines.size();
  while (end > 0 && !is_frame(lines[end - 1])) --end;
  const StackLines rest = lines.subspan(end);
  if (const auto last = std::ranges::find_if_not(rest, is_indented); end > 0 && last != rest.end()) {
    found.type = text_before(*last, ": ");
    found.message = text_after(*last, ": ");
  }
  for (; end > 0 && !lines[end - 1].contains(kTracebackHead); --end) {
    const std::string_view line = lines[end - 1];
    if (is_frame(line)) add_frame(found, text_after(line, ", in "), text_before(text_after(line, "\""), "\""));
  }
}

// Java: "at a.B.c(B.java:3)". Node: "at c (/b.js:3:1)" or "at /b.js:3:1". .NET: "at A.C(Int32 n) in /B.cs:line 3".
void read_at_stack(LoggedException& found, StackLines lines) {
  bool is_past_head = false;
  for (const std::string_view line : lines) {
    if (!is_indented(line) || !unindented(line).starts_with("at ")) {
      if (!is_past_head && found.type.empty() && !is_indented(line)) read_headline(found, line);
      continue;
    }
    const std::string_view call = unindented(line).substr(3);
    const std::string_view inner = text_before(text_after(call, "("), ")");
    const std::string_view place = call.contains(") in ") ? text_after(call, ") in ") : inner;
    const std::string_view function = text_before(text_before(call, " ("), "(");
    if (call.contains('(')) add_frame(found, function, place.contains(':') ? place : "");
    if (!call.contains('(') && call.contains(':')) add_frame(found, "", call);
    is_past_head = is_past_head || !found.frames.empty();
  }
  if (!found.frames.empty() && found.type.empty() && !is_indented(lines.front())) found.message = lines.front();
}

// Each function is followed by its indented file. The first goroutine is the one that failed.
void read_go_stack(LoggedException& found, StackLines lines) {
  for (const std::string_view type : {"panic", "fatal error"}) {
    if (!lines.front().starts_with(type)) continue;
    found.type = type;
    found.message = text_after(lines.front(), ": ");
  }
  for (std::size_t at = 1; at < lines.size(); ++at) {
    if (lines[at].starts_with("goroutine ") && !found.frames.empty()) return;
    const std::string_view call = text_before(lines[at - 1], " in goroutine ");
    if (!is_indented(lines[at]) || !lines[at].contains(".go:")) continue;
    add_frame(found, call.ends_with(')') ? call.substr(0, call.rfind('(')) : call, unindented(lines[at]));
  }
}

// Indented lines of "FUNCTION at FILE:LINE", up to the next part of a crash report.
void read_cpp_frames(LoggedException& found, StackLines lines) {
  for (const std::string_view line : lines) {
    if (line.starts_with("***")) return;
    std::string_view call = unindented(line);
    for (const std::string_view relation : {"left ", "awaited by "}) {
      if (call.starts_with(relation)) call.remove_prefix(relation.size());
    }
    if (is_indented(line)) add_frame(found, text_before(call, " at "), text_after(call, " at "));
  }
}

LoggedException read_stack(std::string_view text) {
  LoggedException found{.text = text};
  const std::vector<std::string_view> lines = stack_lines(text);
  if (lines.empty()) return found;
  const std::string_view first = lines.front();
  if (first.starts_with(kCrashStart)) {
    found.type = text_before(text_before(first.substr(kCrashStart.size()), " "), ",");
    read_cpp_frames(found, StackLines(lines).subspan(1));
  } else if (first.starts_with(kTerminateStart)) {
    found.type = text_before(first.substr(kTerminateStart.size()), "'");
    found.message = unindented(text_before(text_after(text, "what():"), "\n"));
  } else if (first.starts_with("panic in detached task ")) {
    found.type = "panic";
    found.message = text_after(first, ": ");
    read_cpp_frames(found, StackLines(lines).subspan(1));
  } else if (text.contains("Exception Group Traceback ")) {
    read_python_stack(found, first_of_python_group(lines));
  } else if (text.contains(kTracebackHead)) {
    read_python_stack(found, lines);
  } else if (text.contains(".go:") && text.contains("\n\t") && !text.contains("\n\tat ")) {
    read_go_stack(found, lines);
  } else {
    read_at_stack(found, lines);
    if (found.frames.empty()) found.type.clear();
  }
  return found;
}

std::string_view first_field(const LogLine& line, std::initializer_list<std::string_view> keys) {
  for (const LogField& field : line.fields) {
    if (std::ranges::find(keys, field.key) != keys.end() && !field.is_json) return field.value;
  }
  return {};
}

}  // namespace

std::string LoggedException::id() const {
  std::string key = fmt::format("{}\n{}", type, fmt::join(frames, "\n"));
  if (frames.empty()) {
    LogPatterns patterns;
    key += patterns.text(patterns.add(0, message).value_or(0));
  }
  return fmt::format("{:016x}", std::hash<std::string>()(key));
}

std::optional<LoggedException> exception_in(const LogLine& line) {
  const std::string_view type = first_field(line, {"exception.type"});
  const std::string_view stack = first_field(line, {"exception.stacktrace", "error.stack_trace", "stack_trace", "stack",
                                                    "stacktrace", "err.stack", "error.stack", "exc_info", "exception"});
  LoggedException found;
  if (line.message == "panic" && !first_field(line, {"place"}).empty()) {
    found = {"panic", std::string(first_field(line, {"message"})), {}, first_field(line, {"origin"})};
    read_cpp_frames(found, stack_lines(found.text));
  } else if (!stack.empty()) {
    found = read_stack(stack);
  }
  if (found.type.empty() && found.frames.empty() && line.message.contains('\n')) found = read_stack(line.message);
  if (!type.empty()) found.type = type;
  if (found.type.empty() && found.frames.empty()) return std::nullopt;
  if (const std::string_view message = first_field(line, {"exception.message"}); !message.empty()) {
    found.message = message;
  }
  if (found.message.empty() && found.text.data() != line.message.data()) found.message = line.message;
  if (found.text.empty()) found.text = stack.empty() ? std::string_view(line.message) : stack;
  found.type = telemetry::bounded_text(found.type, kMaxExceptionTextBytes);
  found.message = telemetry::bounded_text(text_before(found.message, "\n"), kMaxExceptionTextBytes);
  return found;
}

}  // namespace skerry::platform::collector
