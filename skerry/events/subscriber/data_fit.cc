// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/data_fit.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "skerry/events/internal/erased_handler.h"
#include "skerry/kafka/internal/json_fit.h"

namespace skerry::events::internal {
namespace {

using WireField = google::protobuf::UnknownField;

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

Result<> check_json_fits(const EventSchema& schema, std::string_view json, bool plain) {
  using kafka::internal::Envelopes;
  const auto is_known = [&schema](std::string_view key) { return top_field(schema, key) != nullptr; };
  const auto problem =
      kafka::internal::json_misfit(json, is_known, plain ? Envelopes::kRefused : Envelopes::kUnchecked);
  return problem ? misfit(schema, *problem) : Result<>();
}

// A parser also skips a field whose wire type is not the declared one.
bool has_wire_type(const SchemaField& field, WireField::Type sent) {
  constexpr std::string_view kRepeated = "repeated ";
  std::string_view type = field.type;
  if (type.starts_with(kRepeated)) {
    if (sent == WireField::TYPE_LENGTH_DELIMITED) return true;  // numbers may be packed
    type.remove_prefix(kRepeated.size());
  }
  if (type == "string" || type == "bytes" || type == "message") return sent == WireField::TYPE_LENGTH_DELIMITED;
  if (type == "double" || type.ends_with("fixed64")) return sent == WireField::TYPE_FIXED64;
  if (type == "float" || type.ends_with("fixed32")) return sent == WireField::TYPE_FIXED32;
  return sent == (type == "group" ? WireField::TYPE_GROUP : WireField::TYPE_VARINT);
}

// Spares most events a second parse. A tag is the field's number, followed by three bits for the wire type.
bool first_field_fits(const EventSchema& schema, const std::string& bytes) {
  constexpr std::array kCommonTypes{WireField::TYPE_VARINT, WireField::TYPE_FIXED64, WireField::TYPE_LENGTH_DELIMITED};
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                               static_cast<int>(bytes.size()));
  const std::uint32_t tag = input.ReadTag();
  const SchemaField* declared = top_field(schema, std::to_string(tag >> 3));
  return declared != nullptr && (tag & 7) < kCommonTypes.size() && has_wire_type(*declared, kCommonTypes[tag & 7]);
}

Result<> check_protobuf_fits(const EventSchema& schema, const std::string& bytes, bool may_be_empty) {
  if (first_field_fits(schema, bytes)) return {};
  google::protobuf::UnknownFieldSet fields;
  if (!fields.ParseFromString(bytes) || fields.empty()) return {};
  const SchemaField* mistyped = nullptr;
  for (int i = 0; i < fields.field_count(); ++i) {
    const SchemaField* declared = top_field(schema, std::to_string(fields.field(i).number()));
    if (declared == nullptr) continue;
    if (has_wire_type(*declared, fields.field(i).type())) return {};
    mistyped = declared;
  }
  if (mistyped != nullptr) {
    return misfit(schema, fmt::format("the field {} is not sent as {}", mistyped->name, mistyped->type));
  }
  if (may_be_empty) return {};
  return misfit(schema, fmt::format("the type has none of its fields, such as number {}", fields.field(0).number()));
}

}  // namespace

Result<> check_data_fits(const EventSchema& schema, const CloudEvent& event, bool plain, bool allows_new_fields) {
  if (schema.fields.empty() || schema.fields.size() >= kMaxSchemaFields) return {};
  const auto check = [&](bool may_be_empty) {
    if (event.format != DataFormat::kJson) return check_protobuf_fits(schema, event.data, may_be_empty);
    return may_be_empty ? Result<>() : check_json_fits(schema, event.data, plain);
  };
  const auto always_sent = [](const SchemaField& field) { return field.parent.empty() && !field.optional; };
  Result<> fits = check(false);
  if (fits || plain || std::ranges::any_of(schema.fields, always_sent) || !check(true)) return fits;
  if (allows_new_fields) return {};
  return fail(
      Error::invalid_argument("{}. To handle it as an empty event, set the Kafka property skerry.schema.allow={}",
                              fits.error().message(), schema.type)
          .with_detail(std::string(kUndecodableDetail), "yes"));
}

bool has_only_new_fields(const EventSchema& schema, const CloudEvent& event) {
  return !check_data_fits(schema, event, false, false) && check_data_fits(schema, event, false, true);
}

bool fits_extended_type(const EventSchema& writer, const EventSchema& reader, const CloudEvent& event) {
  const auto is_kept = [&writer](const SchemaField& field) {
    return !field.parent.empty() || top_field(writer, field.id) != nullptr;
  };
  return writer.type == reader.type && writer.format == reader.format && std::ranges::all_of(reader.fields, is_kept) &&
         check_data_fits(writer, event, false, false);
}

}  // namespace skerry::events::internal
