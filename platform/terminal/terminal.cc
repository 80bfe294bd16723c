// SPDX-License-Identifier: Apache-2.0
#include "platform/terminal/terminal.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/core.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <ctime>

#include "skerry/base/clock.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"
#include "skerry/process/options.h"

namespace skerry::platform {
namespace {

namespace json = boost::json;

std::string_view text_of(const json::object& line, std::string_view key) {
  const json::value* value = line.if_contains(key);
  return value != nullptr && value->is_string() ? std::string_view(value->get_string()) : std::string_view();
}

// "2026-01-02T03:04:05.678901Z" is shown as "03:04:05.678".
std::string clock_of(std::string_view time, std::chrono::minutes utc_offset) {
  constexpr std::size_t kDateBytes = 11;
  constexpr std::size_t kClockBytes = 12;
  constexpr int kMinutesPerDay = 24 * 60;
  const std::string_view clock = time.substr(kDateBytes, kClockBytes);
  int hour = 0;
  int minute = 0;
  std::from_chars(clock.begin(), clock.begin() + 2, hour);
  std::from_chars(clock.begin() + 3, clock.begin() + 5, minute);
  const auto local = (hour * 60 + minute + utc_offset.count() + kMinutesPerDay) % kMinutesPerDay;
  return fmt::format("{:02}:{:02}{}", local / 60, local % 60, clock.substr(5));
}

std::tm local_time_now() {
  const std::time_t now = std::chrono::system_clock::to_time_t(system_now());
  std::tm local{};
  ::localtime_r(&now, &local);
  return local;
}

// Other programs log JSON too. Formatting their records as ours would hide members.
bool is_log_record(const json::object& entry) {
  constexpr std::size_t kTimeBytes = std::string_view("2026-01-02T03:04:05.678901Z").size();
  static constexpr std::array<std::string_view, 6> kTextKeys{"time",     "level",   "service",
                                                             "trace_id", "span_id", "message"};
  const std::string_view time = text_of(entry, "time");
  if (time.size() != kTimeBytes || !time.ends_with('Z') || text_of(entry, "message").empty()) return false;
  return std::ranges::all_of(entry, [](const json::key_value_pair& member) {
    const std::string_view key = member.key();
    if (key == "fields") return member.value().is_object();
    return member.value().is_string() && std::ranges::find(kTextKeys, key) != kTextKeys.end();
  });
}

// The length of the ECMA-48 escape sequence at the start of `text`; 0 if there is no complete one.
std::size_t escape_sequence_bytes(std::string_view text) {
  if (text.size() < 2 || text[0] != '\x1b') return 0;
  if (std::string_view("]PX^_").contains(text[1])) {
    // A control string, such as a window title or a link, ends with BEL or at the next escape sequence.
    const std::size_t end = text.find_first_of("\a\x1b", 2);
    if (end == std::string_view::npos) return 0;
    return text[end] == '\a' ? end + 1 : end;
  }
  const bool has_parameters = text[1] == '[';
  const char first_final = has_parameters ? '@' : '0';
  std::size_t end = has_parameters ? 2 : 1;
  while (end < text.size() && text[end] >= ' ' && text[end] < first_final) ++end;
  return end < text.size() && text[end] >= first_final && text[end] <= '~' ? end + 1 : 0;
}

// Whether the UTF-8 character is a C0 or C1 control other than tab, a line separator, or a bidirectional control.
bool is_control_character(std::string_view character) {
  if (character.size() == 1) return (character[0] < ' ' && character[0] != '\t') || character[0] == '\x7f';
  const auto last = static_cast<unsigned char>(character.back());
  if (character.starts_with('\xc2')) return last <= 0x9f;
  if (character.starts_with("\xe2\x80")) return last >= 0xa8 && last <= 0xae;
  return character.starts_with("\xe2\x81") && last >= 0xa6 && last <= 0xa9;
}

std::string printable(std::string_view text) {
  std::string shown;
  bool replaced = false;
  while (!text.empty() && shown.size() < kMaxShownLineBytes) {
    if (const std::size_t skipped = text.starts_with("\r\n") ? 1 : escape_sequence_bytes(text); skipped > 0) {
      text.remove_prefix(skipped);
      continue;
    }
    const std::string_view character = text.substr(0, utf8_sequence_bytes(text));
    text.remove_prefix(std::max<std::size_t>(character.size(), 1));
    const bool unprintable = character.empty() || (character != "\n" && is_control_character(character));
    if (!unprintable) {
      shown += character == "\n" ? std::string_view("\n    ") : character;
    } else if (!replaced) {
      shown += '?';
    }
    replaced = unprintable;
  }
  if (!text.empty()) shown += fmt::format(" [{} more bytes]", text.size());
  return shown;
}

// A progress bar redraws its line after each carriage return.
std::string last_drawn(std::string_view line) {
  for (;;) {
    const std::size_t start = line.rfind('\r');
    if (start == std::string_view::npos) return printable(line);
    std::string shown = printable(line.substr(start + 1));
    if (shown.find_first_not_of(' ') != std::string::npos) return shown;
    line = line.substr(0, start);
  }
}

std::string field_text(const json::value& value) {
  return value.is_string() ? std::string(value.get_string()) : json::serialize(value);
}

json::object record_of(std::string_view source, std::string_view text, Tone tone,
                       std::chrono::system_clock::time_point now) {
  std::string message;
  append_valid_utf8(message, text);
  json::object record;
  record["time"] = format_rfc3339<std::chrono::microseconds>(now);
  record["level"] = tone == Tone::kError ? "error" : tone == Tone::kWarning ? "warning" : "info";
  record["message"] = message;
  record["source"] = source;
  return record;
}

}  // namespace

std::string json_line(std::string_view label, std::string_view line, std::chrono::system_clock::time_point now) {
  line = trim_end(line, " \t\r\n");
  boost::system::error_code failed;
  const json::value parsed = json::parse(json::string_view(line.data(), line.size()), failed);
  if (failed || !parsed.is_object() || parsed.get_object().empty() || line.contains('\r')) {
    const std::string text = last_drawn(line);
    return json::serialize(record_of(label, text, tone_of(text), now));
  }
  // The text is kept, because serializing it again would round its numbers.
  const char* key = parsed.get_object().contains("source") ? "skerry_source" : "source";
  return fmt::format("{},\"{}\":{}}}", line.substr(0, line.size() - 1), key, json::serialize(json::string(label)));
}

std::string readable_line(std::string_view line, std::chrono::minutes utc_offset) {
  boost::system::error_code failed;
  const json::value parsed = json::parse(json::string_view(line.data(), line.size()), failed);
  const json::object* entry = failed ? nullptr : parsed.if_object();
  if (entry == nullptr || !is_log_record(*entry)) return last_drawn(line);
  const std::string level = upper_case(text_of(*entry, "level"));
  std::string shown =
      fmt::format("{} {:<7} {}", clock_of(text_of(*entry, "time"), utc_offset), level, text_of(*entry, "message"));
  if (const json::value* fields = entry->if_contains("fields"); fields != nullptr && fields->is_object()) {
    for (const json::key_value_pair& field : fields->get_object()) {
      shown += fmt::format("  {}={}", std::string_view(field.key()), field_text(field.value()));
    }
  }
  if (const std::string_view trace = text_of(*entry, "trace_id"); !trace.empty())
    shown += fmt::format("  trace={}", trace);
  return printable(shown);
}

std::chrono::minutes local_utc_offset() { return std::chrono::minutes(local_time_now().tm_gmtoff / 60); }

std::string local_time_zone() {
  const std::tm local = local_time_now();
  if (local.tm_gmtoff == 0) return "UTC";
  const long minutes = std::abs(local.tm_gmtoff) / 60;
  return fmt::format("{} (UTC{}{:02}:{:02})", local.tm_zone, local.tm_gmtoff < 0 ? '-' : '+', minutes / 60,
                     minutes % 60);
}

Terminal::Terminal(OutputFormat format)
    : format_(format),
      is_terminal_(::isatty(STDOUT_FILENO) == 1),
      has_colors_(is_terminal_ && process_variable("NO_COLOR").value_or("").empty() &&
                  process_variable("TERM") != "dumb"),
      sink_(telemetry::make_stream_sink(telemetry::LogTarget::kStdout)) {}

// The window may be resized at any time.
LineLayout Terminal::layout() const {
  winsize size{};
  if (is_terminal_) ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
  return {.columns = size.ws_col, .has_colors = has_colors_};
}

void Terminal::write(std::string_view line) {
  const std::lock_guard lock(sink_mutex_);
  sink_->write(line);
}

std::uint64_t Terminal::dropped() const {
  const std::lock_guard lock(sink_mutex_);
  return sink_->dropped();
}

void Terminal::flush() {
  std::unique_ptr<telemetry::LogSink> next = telemetry::make_stream_sink(telemetry::LogTarget::kStdout);
  const std::lock_guard lock(sink_mutex_);
  sink_ = std::move(next);
}

void Terminal::print_own(std::string_view label, std::string_view text, Tone tone) {
  if (format_ == OutputFormat::kText) return write(lay_out(label, text, tone, layout()));
  json::object record = record_of("skerry", text, tone, system_now());
  if (!label.empty()) record["about"] = label;
  write(json::serialize(record));
}

void Terminal::say(std::string_view line, Tone tone) {
  print_own({}, line, line.starts_with("warning: ") ? Tone::kWarning : tone);
  output_.add({"skerry"}, line);
}

void Terminal::note(std::string_view label, std::string_view text, Tone tone) {
  print_own(label, text, tone);
  output_.add({"skerry"}, lay_out(label, text, tone, {}));
}

void Terminal::note_change(const ChangeNote& change, std::string_view label, std::string_view text, Tone tone) {
  print_own(label, text, tone);
  record_change(change, label.empty() ? std::string(text) : fmt::format("{}: {}", label, text), tone);
}

void Terminal::record_change(const ChangeNote& change, std::string_view message, Tone tone) {
  json::object record = record_of("skerry", message, tone, system_now());
  record.erase("source");
  record["change"] = change.kind;
  if (!change.service.empty()) record["about"] = change.service;
  if (!change.trace_id.empty()) record["trace_id"] = change.trace_id;
  output_.add({"skerry"}, json::serialize(record));
}

void Terminal::show(std::string_view label, std::string_view line) {
  if (format_ == OutputFormat::kJson) return write(json_line(label, line, system_now()));
  const std::string text = readable_line(line, local_utc_offset());
  write(lay_out(label, text, has_colors_ ? tone_of(text) : Tone::kPlain, layout()));
}

namespace {

class LabelledSink final : public telemetry::LogSink {
 public:
  LabelledSink(std::shared_ptr<Terminal> terminal, OutputSource source)
      : terminal_(std::move(terminal)), source_(std::move(source)) {}
  void write(std::string_view line) override {
    terminal_->show(source_.service, line);
    terminal_->output().add(source_, line);
  }

 private:
  const std::shared_ptr<Terminal> terminal_;
  const OutputSource source_;
};

}  // namespace

std::unique_ptr<telemetry::LogSink> terminal_sink(std::shared_ptr<Terminal> terminal, std::string label,
                                                  std::string instance) {
  return std::make_unique<LabelledSink>(std::move(terminal), OutputSource{std::move(label), std::move(instance)});
}

}  // namespace skerry::platform
