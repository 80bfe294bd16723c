// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/http_binding.h"

#include <algorithm>
#include <utility>

#include "skerry/base/encoding.h"
#include "skerry/events/cloud_event.h"
#include "skerry/events/http/json_format.h"
#include "skerry/http/http_error.h"
#include "skerry/http/media_type.h"

namespace skerry::events {
namespace {

constexpr std::string_view kEventMediaTypes = "application/cloudevents";
constexpr std::string_view kStructuredMediaType = "application/cloudevents+json";
constexpr std::string_view kBatchMediaType = "application/cloudevents-batch+json";
constexpr std::size_t kMaxAttributeNameBytes = 64;

bool is_attribute_name(std::string_view name) {
  return !name.empty() && name.size() <= kMaxAttributeNameBytes && name != "data" &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789") == std::string_view::npos;
}

bool is_attribute_value(std::string_view value) {
  return check(CloudEvent{.id = "id", .source = "source", .type = "type", .subject = std::string(value)}).has_value();
}

std::string encode_header_value(std::string_view value) {
  std::string encoded;
  for (const char c : value) {
    if (c > ' ' && c <= '~' && c != '"' && c != '%') {
      encoded += c;
    } else {
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return encoded;
}

std::string unquote_header_value(std::string_view value) {
  if (value.size() < 2 || !value.starts_with('"') || !value.ends_with('"')) return std::string(value);
  std::string text;
  for (std::size_t i = 1; i + 1 < value.size(); ++i) {
    if (value[i] == '\\' && i + 2 < value.size()) ++i;
    text += value[i];
  }
  return text;
}

// Several SDKs do not encode, so a percent sign that starts no escape is kept.
std::string decode_header_value(std::string_view value) {
  const std::string text = unquote_header_value(value);
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool may_escape = text[i] == '%' && i + 2 < text.size();
    const std::optional<std::string> byte = may_escape ? hex_decode(text.substr(i + 1, 2)) : std::nullopt;
    decoded += byte ? byte->front() : text[i];
    if (byte) i += 2;
  }
  return decoded;
}

Result<Envelope> decode_binary_mode(const http::Headers& headers, std::string body) {
  if (!headers.contains("ce-specversion")) {
    return fail(Error::invalid_argument(
        "not a CloudEvent: send the headers ce-specversion, ce-id, ce-source and ce-type, or the content type {}",
        kStructuredMediaType));
  }
  Envelope event{.attributes = {}, .data = std::move(body)};
  for (const auto [name, value] : headers) {
    if (name.starts_with("ce-") && !event.attributes.emplace(name.substr(3), decode_header_value(value)).second) {
      return fail(Error::invalid_argument("duplicate header {:.40}", name));
    }
  }
  if (const std::string_view type = headers.get("content-type").value_or(""); !type.empty()) {
    event.attributes.insert_or_assign("datacontenttype", type);
  }
  if (Result<> checked = check(event); !checked) return fail(std::move(checked));
  return event;
}

// The attributes that Skerry's records carry without the prefix, as Kafka's tools expect them.
bool is_trace_attribute(std::string_view name) { return name == "traceparent" || name == "tracestate"; }

Envelope binary_record_envelope(const kafka::Record& record) {
  Envelope event{.attributes = {}, .data = record.value.value_or("")};
  for (const kafka::Header& header : record.headers) {
    if (header.name.starts_with("ce_")) event.attributes[header.name.substr(3)] = header.value;
    if (header.name == "content-type") event.attributes["datacontenttype"] = header.value;
  }
  return event;
}

void describe_plain_record(Envelope& event, const kafka::Record& record) {
  event.attributes["specversion"] = "1.0";
  // The timestamp tells the records of a re-created topic apart.
  event.attributes["id"] =
      fmt::format("{}-{}-{}", record.partition.value_or(0), record.offset, record.timestamp.time_since_epoch().count());
  event.attributes["source"] = "kafka:" + record.topic;
  event.attributes["type"] = "skerry.kafka.record";
  if (internal::is_json_document(event.data)) event.attributes.try_emplace("datacontenttype", kJsonContentType);
}

}  // namespace

std::string_view Envelope::get(std::string_view name) const {
  const auto found = attributes.find(name);
  return found == attributes.end() ? std::string_view() : std::string_view(found->second);
}

Result<> check(const Envelope& event) {
  if (event.get("specversion") != "1.0") return fail(Error::invalid_argument("the attribute specversion must be 1.0"));
  for (const std::string_view name : {"id", "source", "type"}) {
    if (event.get(name).empty()) return fail(Error::invalid_argument("the attribute {} is missing", name));
  }
  if (event.attributes.size() > kMaxEnvelopeAttributes) {
    return fail(Error::invalid_argument("the event has more than {} attributes", kMaxEnvelopeAttributes));
  }
  for (const auto& [name, value] : event.attributes) {
    if (!is_attribute_name(name)) {
      return fail(Error::invalid_argument("invalid attribute name \"{}\": use up to {} of the characters a-z 0-9",
                                          encode_header_value(name.substr(0, kMaxAttributeNameBytes)),
                                          kMaxAttributeNameBytes));
    }
    if (!is_attribute_value(value)) {
      return fail(Error::invalid_argument(
          "the attribute {} must be UTF-8 of at most {} bytes, without control characters", name, kMaxAttributeBytes));
    }
  }
  if (event.attributes.contains("time") && !parse_time(event.get("time"))) {
    return fail(Error::invalid_argument("the attribute time must be an RFC 3339 timestamp between 1970 and 2262"));
  }
  return {};
}

bool is_http_event(const http::Headers& headers) {
  return headers.contains("ce-specversion") || http::media_type_of(headers).starts_with(kEventMediaTypes);
}

Result<std::vector<Envelope>> decode_http(const http::Headers& headers, std::string body) {
  const std::string type = http::media_type_of(headers);
  if (type == kBatchMediaType) return internal::parse_json_batch(body);
  const bool structured = type.starts_with(kEventMediaTypes);
  if (structured && type != kStructuredMediaType) {
    return fail(http::http_error(415, "unsupported event format; use {} or binary mode", kStructuredMediaType));
  }
  Result<Envelope> event = structured ? internal::parse_json_event(body) : decode_binary_mode(headers, std::move(body));
  if (!event) return fail(std::move(event));
  std::vector<Envelope> events;
  events.push_back(*std::move(event));
  return events;
}

std::string encode_http(Envelope event, ContentMode mode, http::Headers& headers) {
  // check() allows only names and values that set() accepts.
  if (mode == ContentMode::kStructured) {
    (void)headers.set("content-type", fmt::format("{}; charset=utf-8", kStructuredMediaType));
    return internal::format_json_event(event);
  }
  for (const auto& [name, value] : event.attributes) {
    if (name == "datacontenttype") {
      (void)headers.set("content-type", value);
    } else {
      (void)headers.set("ce-" + name, encode_header_value(value));
    }
  }
  return std::move(event.data);
}

kafka::Record envelope_record(Envelope event, std::string topic) {
  kafka::Record record{.topic = std::move(topic)};
  const std::string_view key = event.get(event.get("partitionkey").empty() ? "subject" : "partitionkey");
  if (!key.empty()) record.key = key;
  for (auto& [name, value] : event.attributes) {
    std::string header = name == "datacontenttype" ? "content-type" : is_trace_attribute(name) ? name : "ce_" + name;
    record.headers.push_back({.name = std::move(header), .value = std::move(value)});
  }
  record.value = std::move(event.data);
  return record;
}

Result<Envelope> record_envelope(const kafka::Record& record) {
  const std::string* type = record.header("content-type");
  // In binary mode the data may itself be a structured event.
  const bool structured = type != nullptr && type->starts_with(kEventMediaTypes) && !record.header("ce_specversion");
  Result<Envelope> event =
      structured ? internal::parse_json_event(record.value.value_or("")) : binary_record_envelope(record);
  if (!event) return event;
  if (!structured &&
      std::ranges::none_of(record.headers, [](auto& header) { return header.name.starts_with("ce_"); })) {
    describe_plain_record(*event, record);
  }
  const auto add = [&event](const std::string& name, const std::string& value) {
    const bool fits = event->attributes.size() < kMaxEnvelopeAttributes;
    if (fits && !value.empty() && is_attribute_value(value)) event->attributes.try_emplace(name, value);
  };
  if (record.key) add("partitionkey", *record.key);
  for (const kafka::Header& header : record.headers) {
    if (is_trace_attribute(header.name)) add(header.name, header.value);
  }
  if (Result<> checked = check(*event); !checked) return fail(std::move(checked));
  return event;
}

}  // namespace skerry::events
