// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/data_fit.h"

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "skerry/base/json.h"
#include "skerry/events/internal/erased_handler.h"

namespace skerry::events::internal {
namespace {

/// A wrapper around the real data. Its other fields, such as "id" or "source", may well be known to the type.
struct KnownEnvelope {
  std::string_view mark;
  std::string_view content;
  std::string_view name;
};
constexpr std::array<KnownEnvelope, 4> kKnownEnvelopes{{{"schema", "payload", "a Kafka Connect envelope"},
                                                        {"before", "after", "a Debezium envelope"},
                                                        {"specversion", "data", "a structured CloudEvent"},
                                                        {"specversion", "data_base64", "a structured CloudEvent"}}};

const SchemaField* top_field(const EventSchema& schema, std::string_view id) {
  const auto found = std::ranges::find_if(
      schema.fields, [id](const SchemaField& field) { return field.parent.empty() && field.id == id; });
  return found == schema.fields.end() ? nullptr : &*found;
}

Result<> misfit(const EventSchema& schema, std::string_view problem) {
  return fail(Error::invalid_argument(
                  "the data does not fit {}: {}; subscribe with a type that describes it, or change the producer",
                  schema.type, problem)
                  .with_detail(std::string(kUndecodableDetail), "yes"));
}

// Spares most events a second parse.
bool obviously_fits(const EventSchema& schema, std::string_view json, bool plain) {
  const auto mentioned = [json](const KnownEnvelope& envelope) { return json.contains(envelope.mark); };
  if (!json.starts_with("{\"") || (plain && std::ranges::any_of(kKnownEnvelopes, mentioned))) return false;
  json.remove_prefix(2);
  return top_field(schema, json.substr(0, json.find('"'))) != nullptr;
}

Result<> check_json_fits(const EventSchema& schema, std::string_view json, bool plain) {
  if (obviously_fits(schema, json, plain)) return {};
  const Result<boost::json::value> document = parse_json_value(json);
  const boost::json::object* object = document ? document->if_object() : nullptr;
  if (object == nullptr || object->empty()) return {};
  const auto is_known = [&schema](const auto& member) { return top_field(schema, member.key()) != nullptr; };
  const auto has_unknown = [&](std::string_view key) {
    return object->contains(key) && top_field(schema, key) == nullptr;
  };
  for (const KnownEnvelope& envelope : kKnownEnvelopes) {
    if (!plain || !has_unknown(envelope.mark) || !has_unknown(envelope.content)) continue;
    return misfit(schema, fmt::format("it is {} with the content in \"{}\"", envelope.name, envelope.content));
  }
  if (std::ranges::any_of(*object, is_known)) return {};
  const std::string_view first = object->begin()->key();
  return misfit(schema, fmt::format("the type has none of its fields, such as \"{:.100}\"", first));
}

// A parser also skips a field whose wire type is not the declared one.
Result<> check_protobuf_fits(const EventSchema& schema, const std::string& bytes) {
  google::protobuf::UnknownFieldSet fields;
  if (!fields.ParseFromString(bytes) || fields.empty()) return {};
  for (int i = 0; i < fields.field_count(); ++i) {
    const SchemaField* declared = top_field(schema, std::to_string(fields.field(i).number()));
    if (declared == nullptr) continue;
    const std::string& type = declared->type;
    const bool delimited = fields.field(i).type() == google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED;
    if (type.starts_with("repeated") || delimited == (type == "string" || type == "bytes" || type == "message")) {
      return {};
    }
  }
  return misfit(schema, fmt::format("the type has none of its fields, such as number {}", fields.field(0).number()));
}

}  // namespace

Result<> check_data_fits(const EventSchema& schema, const CloudEvent& event, bool plain) {
  if (schema.fields.empty() || schema.fields.size() >= kMaxSchemaFields) return {};
  const auto always_sent = [](const SchemaField& field) { return field.parent.empty() && !field.optional; };
  if (!plain && std::ranges::none_of(schema.fields, always_sent)) return {};
  if (event.format == DataFormat::kJson) return check_json_fits(schema, event.data, plain);
  return check_protobuf_fits(schema, event.data);
}

}  // namespace skerry::events::internal
