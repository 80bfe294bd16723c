// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/cloud_event.h"

#include <fmt/core.h>

#include <utility>

#include "skerry/base/check.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/rfc3339.h"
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

// The whole years that 64-bit nanoseconds since the epoch can represent.
constexpr int kFirstYear = 1970;
constexpr int kLastYear = 2261;

}  // namespace

Result<> check(const CloudEvent& event) {
  for (const auto& [name, value] : {std::pair<std::string_view, std::string_view>("ce_id", event.id),
                                    {"ce_source", event.source},
                                    {"ce_type", event.type}}) {
    if (value.empty()) return fail(Error::invalid_argument("{} is empty", name));
    if (Result<> checked = check_attribute(name, value); !checked) return checked;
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
  if (!found->spec_version) {
    return fail(Error::invalid_argument("not a binary-mode CloudEvent: the header ce_specversion is missing"));
  }
  if (found->spec_version != kSpecVersion)
    return fail(Error::invalid_argument("ce_specversion must be \"{}\"", kSpecVersion));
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
  // Any text is a valid sequence, but only a positive integer can be a version.
  if (const auto sequence = parse_number(found->sequence.value_or("")); sequence > 0) event.sequence = sequence;
  if (found->traceparent) {
    auto context = telemetry::parse_trace_headers(*found->traceparent, found->tracestate.value_or(""));
    if (context) event.trace = *std::move(context);
  }
  event.data = std::move(data);
  event.format = *format;
  if (Result<> checked = check(event); !checked) return fail(std::move(checked));
  return event;
}

std::string format_time(Time time) {
  std::string text = format_rfc3339<std::chrono::nanoseconds>(time);
  // The fraction has no trailing zeros.
  text.resize(trim_end(trim_end(text, "0Z"), ".").size());
  text += 'Z';
  return text;
}

std::optional<Time> parse_time(std::string_view text) {
  const std::optional<Rfc3339Time> parsed = parse_rfc3339(text);
  if (!parsed || parsed->year < kFirstYear || parsed->year > kLastYear) return std::nullopt;
  const Time time = parsed->whole + parsed->fraction;
  if (time.time_since_epoch().count() < 0) return std::nullopt;
  return time;
}

}  // namespace skerry::events
