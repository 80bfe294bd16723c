// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/message_view.h"

#include <boost/json/value.hpp>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/text_format.h>
#include <google/protobuf/unknown_field_set.h>

#include <memory>

#include "platform/operations/printable_text.h"
#include "skerry/base/encoding.h"
#include "skerry/base/json.h"
#include "skerry/base/utf8.h"
#include "skerry/grpc/internal/message_stream.h"
#include "skerry/grpc/internal/remote_type.h"
#include "skerry/grpc/json.h"
#include "skerry/telemetry/span_context.h"

namespace skerry::platform {
namespace {

constexpr std::string_view kAttributePrefix = "ce_";
// Decoding takes several times the size of the data in memory.
constexpr std::size_t kMaxDecodedBytes = std::size_t{1} << 20;

struct Rendering {
  std::string_view format;
  std::string text;
};

std::string shown_text(std::string_view bytes) {
  std::string text;
  append_valid_utf8(text, bytes.substr(0, kMaxShownBytes));
  return text;
}

Result<std::string> well_known_json(const std::string& type, std::string_view data) {
  const auto* descriptor = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(type);
  if (descriptor == nullptr) return fail(Error::not_found("unknown type"));
  const std::unique_ptr<google::protobuf::Message> message(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(descriptor)->New());
  if (!grpc::parse_message(*message, data)) return fail(Error::invalid_argument("malformed data"));
  return grpc::message_to_json(*message);
}

std::optional<Rendering> render_protobuf(const std::string& data, const std::string& type,
                                         const grpc::RemoteType* remote) {
  Result<std::string> json = remote != nullptr ? remote->to_json(data) : well_known_json(type, data);
  if (json) return Rendering{"protobuf", *std::move(json)};
  google::protobuf::UnknownFieldSet fields;
  std::string text;
  if (!fields.ParseFromString(data) || !google::protobuf::TextFormat::PrintUnknownFieldsToString(fields, &text)) {
    return std::nullopt;
  }
  return Rendering{"protobuf_raw", std::move(text)};
}

Rendering render(const std::string& data, std::string_view content_type, const std::string& type,
                 const grpc::RemoteType* remote) {
  const bool is_decodable = data.size() <= kMaxDecodedBytes;
  if (is_decodable && content_type.contains("protobuf")) {
    if (std::optional<Rendering> rendering = render_protobuf(data, type, remote)) return *std::move(rendering);
  }
  // One byte more than is shown, so that the caller sees that the text is cut.
  const std::string_view start = std::string_view(data).substr(0, kMaxShownBytes + 1);
  if (!is_plain_text(data)) return {"binary", hex_encode(start)};
  return {is_decodable && parse_json_value(data) ? "json" : "text", std::string(start)};
}

// Moves the attributes of a structured event into `attributes`, and returns its data and the data's content type.
std::pair<std::optional<std::string>, std::string> unwrap(const boost::json::object& event,
                                                          boost::json::object& attributes) {
  std::optional<std::string> data;
  for (const auto& field : event) {
    const boost::json::string* text = field.value().if_string();
    if (field.key() == "data_base64" && text != nullptr) {
      data = base64_decode(*text);
    } else if (field.key() == "data") {
      data = json_text(field.value());
    } else {
      attributes[field.key()] = shown_text(text != nullptr ? std::string(*text) : json_text(field.value()));
    }
  }
  const boost::json::value* content_type = attributes.if_contains("datacontenttype");
  return {std::move(data), content_type != nullptr ? std::string(content_type->get_string()) : ""};
}

}  // namespace

std::string header_or_empty(const skerry::kafka::Record& record, std::string_view name) {
  const std::string* value = record.header(name);
  return value == nullptr ? std::string() : *value;
}

std::string trace_id_in(std::string_view traceparent) {
  const std::optional<telemetry::SpanContext> context = telemetry::parse_trace_headers(traceparent, "");
  return context ? context->trace_id.to_hex() : std::string();
}

boost::json::object data_json(const std::optional<std::string>& data, std::string_view content_type,
                              const std::string& type, const grpc::RemoteType* remote) {
  const Rendering rendering = data ? render(*data, content_type, type, remote) : Rendering{"none", {}};
  return {{"format", rendering.format},
          {"text", shown_text(rendering.text)},
          {"bytes", data ? data->size() : 0},
          {"truncated", rendering.text.size() > kMaxShownBytes}};
}

void add_event_fields(boost::json::object& target, const skerry::kafka::Record& record,
                      const grpc::RemoteType* remote) {
  boost::json::object attributes;
  for (const skerry::kafka::Header& header : record.headers) {
    if (!header.name.starts_with(kAttributePrefix)) continue;
    attributes[shown_text(header.name.substr(kAttributePrefix.size()))] = shown_text(header.value);
  }
  const std::string content_type = header_or_empty(record, "content-type");
  std::string traceparent = header_or_empty(record, "traceparent");
  Result<boost::json::value> structured = nullptr;
  if (content_type.starts_with("application/cloudevents+json") && record.value) {
    structured = parse_json_value(*record.value, {.bytes_max = kMaxDecodedBytes});
  }
  if (structured && structured->is_object()) {
    const auto [data, data_type] = unwrap(structured->get_object(), attributes);
    target["data"] = data_json(data, data_type);
  } else {
    target["data"] = data_json(record.value, content_type, header_or_empty(record, "ce_type"), remote);
  }
  const boost::json::value* extension = attributes.if_contains("traceparent");
  if (traceparent.empty() && extension != nullptr) traceparent = std::string(extension->get_string());
  target["trace_id"] = trace_id_in(traceparent);
  target["attributes"] = std::move(attributes);
}

boost::json::object message_json(const skerry::kafka::Record& record, const grpc::RemoteType* remote) {
  boost::json::object headers;
  for (const skerry::kafka::Header& header : record.headers)
    headers[shown_text(header.name)] = shown_text(header.value);
  boost::json::object message{{"partition", record.partition.value_or(0)},
                              {"offset", record.offset},
                              {"timestamp", time_text(record.timestamp)},
                              {"key", nullptr},
                              {"headers", std::move(headers)}};
  if (record.key) message["key"] = is_plain_text(*record.key) ? shown_text(*record.key) : escaped_bytes(*record.key);
  add_event_fields(message, record, remote);
  return message;
}

}  // namespace skerry::platform
