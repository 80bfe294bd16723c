// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/cloud_event.h"

#include <fmt/core.h>

#include <charconv>
#include <utility>

#include "skerry/base/check.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"

namespace skerry::events {
namespace {

constexpr std::string_view kSpecVersion = "1.0";

// CloudEvents 1.0, "Type System": a String consists of Unicode characters other than controls (C0, DEL and C1).
bool is_attribute_text(std::string_view text) {
  while (!text.empty()) {
    const std::size_t bytes = utf8_sequence_bytes(text);
    const auto first = static_cast<unsigned char>(text[0]);
    const bool c1_control = bytes == 2 && first == 0xc2 && static_cast<unsigned char>(text[1]) < 0xa0;
    if (bytes == 0 || first < 0x20 || first == 0x7f || c1_control) return false;
    text.remove_prefix(bytes);
  }
  return true;
}

Result<> check_attribute(std::string_view name, std::string_view value) {
  if (value.size() > kMaxAttributeBytes) {
    return fail(Error::invalid_argument("{} has {} bytes, which exceeds the limit of {}", name, value.size(),
                                        kMaxAttributeBytes));
  }
  if (!is_attribute_text(value)) {
    return fail(Error::invalid_argument("{} must be valid UTF-8 without control characters", name));
  }
  return {};
}

Result<> check_required(std::string_view name, std::string_view value) {
  if (value.empty()) return fail(Error::invalid_argument("{} is empty", name));
  return check_attribute(name, value);
}

/// The values of the headers that make up an event, each at most once.
struct Found {
  std::optional<std::string_view> spec_version, id, source, type, time, subject, content_type;
  std::optional<std::string_view> sequence, correlation_id, causation_id, traceparent, tracestate;

  std::optional<std::string_view>* slot(std::string_view name) {
    if (name == "content-type") return &content_type;
    if (name == "traceparent") return &traceparent;
    if (name == "tracestate") return &tracestate;
    if (name.starts_with("ce_")) {
      name.remove_prefix(3);
      if (name == "specversion") return &spec_version;
      if (name == "id") return &id;
      if (name == "source") return &source;
      if (name == "type") return &type;
      if (name == "time") return &time;
      if (name == "subject") return &subject;
    }
    if (name == "sequence") return &sequence;
    if (name == "correlationid") return &correlation_id;
    if (name == "causationid") return &causation_id;
    return nullptr;
  }
};

Result<Found> find_attributes(const std::vector<kafka::Header>& headers) {
  Found found;
  for (const kafka::Header& header : headers) {
    std::optional<std::string_view>* slot = found.slot(header.name);
    if (slot == nullptr) continue;
    if (slot->has_value()) return fail(Error::invalid_argument("duplicate header {}", header.name));
    *slot = header.value;
  }
  return found;
}

Result<> check_fixed(std::string_view name, std::optional<std::string_view> value, std::string_view expected) {
  if (!value) return fail(Error::invalid_argument("not a binary-mode CloudEvent: the header {} is missing", name));
  if (*value == expected) return {};
  return fail(Error::invalid_argument("{} must be \"{}\"", name, expected));
}

// The content type is optional in CloudEvents, and media types are case-insensitive (RFC 2045).
Result<DataFormat> parse_format(std::optional<std::string_view> content_type) {
  if (!content_type) return DataFormat::kJson;
  content_type = trim_start(*content_type, " \t");
  const std::string media_type = lower_case(content_type->substr(0, content_type->find_first_of("; \t")));
  if (!media_type.starts_with("application/cloudevents")) {
    if (media_type == kProtobufContentType || media_type == "application/x-protobuf") return DataFormat::kProtobuf;
    if (media_type.ends_with("/json") || media_type.ends_with("+json")) return DataFormat::kJson;
  }
  return fail(Error::invalid_argument(R"(content-type must be "{}" or "{}")", kProtobufContentType, kJsonContentType));
}

// Any text is a valid sequence, but only a positive integer can be a version.
std::optional<std::int64_t> parse_sequence(std::string_view text) {
  std::int64_t number = 0;
  const auto [stop, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || stop != text.data() + text.size() || number < 1) return std::nullopt;
  return number;
}

using std::chrono::days;
using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::nanoseconds;
using std::chrono::seconds;

// The whole years that 64-bit nanoseconds since the epoch can represent.
constexpr int kFirstYear = 1970;
constexpr int kLastYear = 2261;
constexpr std::size_t kMaxFractionDigits = 9;

/// Consumes text from the front. After the first mismatch, all further reads fail.
class Reader {
 public:
  explicit Reader(std::string_view text) : text_(text) {}

  int number(std::size_t digits) {
    if (text_.size() < digits) return failed();
    int value = 0;
    for (std::size_t i = 0; i < digits; ++i) {
      if (!is_digit(text_[i])) return failed();
      value = value * 10 + (text_[i] - '0');
    }
    text_.remove_prefix(digits);
    return value;
  }
  bool skip(char expected) {
    if (text_.empty() || text_.front() != expected) return false;
    text_.remove_prefix(1);
    return true;
  }
  void require(bool condition) {
    if (!condition) failed();
  }
  nanoseconds fraction() {
    nanoseconds value{0};
    nanoseconds unit = seconds(1);
    std::size_t digits = 0;
    for (; !text_.empty() && is_digit(text_.front()); text_.remove_prefix(1), ++digits) {
      unit /= 10;  // digits beyond nanoseconds are ignored
      value += unit * (text_.front() - '0');
    }
    require(digits > 0);
    return value;
  }
  bool ok() const { return ok_; }
  bool at_end() const { return text_.empty(); }

 private:
  static bool is_digit(char c) { return c >= '0' && c <= '9'; }
  int failed() {
    ok_ = false;
    text_ = {};
    return 0;
  }

  std::string_view text_;
  bool ok_ = true;
};

minutes read_offset(Reader& reader) {
  if (reader.skip('Z') || reader.skip('z')) return minutes(0);
  const bool west = reader.skip('-');
  reader.require(west || reader.skip('+'));
  const int hour = reader.number(2);
  reader.require(reader.skip(':'));
  const int minute = reader.number(2);
  reader.require(hour < 24 && minute < 60);
  const minutes offset = hours(hour) + minutes(minute);
  return west ? -offset : offset;
}

}  // namespace

Result<> check(const CloudEvent& event) {
  for (const auto& [name, value] : {std::pair<std::string_view, std::string_view>("ce_id", event.id),
                                    {"ce_source", event.source},
                                    {"ce_type", event.type}}) {
    if (Result<> checked = check_required(name, value); !checked) return checked;
  }
  for (const auto& [name, value] : {std::pair<std::string_view, std::string_view>("ce_subject", event.subject),
                                    {"ce_correlationid", event.correlation_id},
                                    {"ce_causationid", event.causation_id}}) {
    if (Result<> checked = check_attribute(name, value); !checked) return checked;
  }
  if (event.sequence && *event.sequence < 1) return fail(Error::invalid_argument("ce_sequence must be at least 1"));
  if (event.time && event.time->time_since_epoch().count() < 0) {
    return fail(Error::invalid_argument("ce_time is before 1970"));
  }
  return {};
}

std::vector<kafka::Header> encode_headers(const CloudEvent& event) {
  SKERRY_CHECK(check(event).has_value(), "encode_headers() requires an event that passes check()");
  std::vector<kafka::Header> headers;
  const auto add = [&](const char* name, std::string value) {
    if (!value.empty()) headers.push_back({.name = name, .value = std::move(value)});
  };
  add("ce_specversion", std::string(kSpecVersion));
  add("ce_id", event.id);
  add("ce_source", event.source);
  add("ce_type", event.type);
  if (event.time) add("ce_time", format_time(*event.time));
  add("ce_subject", event.subject);
  // Other readers compare sequences as text.
  if (event.sequence) add("ce_sequence", fmt::format("{:019}", *event.sequence));
  add("ce_correlationid", event.correlation_id);
  add("ce_causationid", event.causation_id);
  add("content-type", std::string(event.format == DataFormat::kJson ? kJsonContentType : kProtobufContentType));
  if (event.trace.valid()) {
    add("traceparent", telemetry::format_traceparent(event.trace));
    add("tracestate", std::string(event.trace.state.header()));
  }
  return headers;
}

Result<CloudEvent> decode_event(const std::vector<kafka::Header>& headers, std::string data) {
  auto found = find_attributes(headers);
  if (!found) return fail(std::move(found));
  if (Result<> fixed = check_fixed("ce_specversion", found->spec_version, kSpecVersion); !fixed) {
    return fail(std::move(fixed));
  }
  Result<DataFormat> format = parse_format(found->content_type);
  if (!format) return fail(std::move(format));
  CloudEvent event;
  event.id = found->id.value_or("");
  event.source = found->source.value_or("");
  event.type = found->type.value_or("");
  event.subject = found->subject.value_or("");
  event.correlation_id = found->correlation_id.value_or("");
  event.causation_id = found->causation_id.value_or("");
  if (found->time) {
    event.time = parse_time(*found->time);
    if (!event.time)
      return fail(Error::invalid_argument("ce_time must be an RFC 3339 timestamp between 1970 and 2262"));
  }
  if (found->sequence) event.sequence = parse_sequence(*found->sequence);
  if (found->traceparent) {
    auto context = telemetry::parse_trace_headers(*found->traceparent, found->tracestate.value_or(""));
    if (context) event.trace = *std::move(context);
  }
  event.data = std::move(data);
  event.format = *format;
  if (Result<> checked = check(event); !checked) return fail(std::move(checked));
  return event;
}

// RFC 3339 timestamps (https://www.rfc-editor.org/rfc/rfc3339#section-5.6).

std::string format_time(Time time) {
  const auto whole_seconds = std::chrono::floor<seconds>(time);
  const auto day = std::chrono::floor<days>(whole_seconds);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss clock(whole_seconds - day);
  std::string text = fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}", static_cast<int>(date.year()),
                                 static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                                 clock.hours().count(), clock.minutes().count(), clock.seconds().count());
  if (const auto rest = (time - whole_seconds).count(); rest != 0) {
    text += fmt::format(".{:0{}}", rest, kMaxFractionDigits);
    text.resize(text.find_last_not_of('0') + 1);
  }
  return text + "Z";
}

std::optional<Time> parse_time(std::string_view text) {
  Reader reader(text);
  const int year = reader.number(4);
  reader.require(reader.skip('-'));
  const int month = reader.number(2);
  reader.require(reader.skip('-'));
  const int day = reader.number(2);
  reader.require(reader.skip('T') || reader.skip('t'));
  const int hour = reader.number(2);
  reader.require(reader.skip(':'));
  const int minute = reader.number(2);
  reader.require(reader.skip(':'));
  const int second = reader.number(2);
  const nanoseconds fraction = reader.skip('.') ? reader.fraction() : nanoseconds(0);
  const minutes offset = read_offset(reader);
  const std::chrono::year_month_day date{std::chrono::year(year), std::chrono::month(static_cast<unsigned>(month)),
                                         std::chrono::day(static_cast<unsigned>(day))};
  if (!reader.ok() || !reader.at_end() || !date.ok()) return std::nullopt;
  if (year < kFirstYear || year > kLastYear || hour > 23 || minute > 59 || second > 59) return std::nullopt;
  const Time time = Time(std::chrono::sys_days(date)) + hours(hour) + minutes(minute) + seconds(second) + fraction -
                    nanoseconds(offset);
  if (time.time_since_epoch().count() < 0) return std::nullopt;
  return time;
}

}  // namespace skerry::events
