// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/schema_fields.h"

#include <fmt/core.h>
#include <google/protobuf/descriptor.h>

namespace skerry::events::internal {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

void add_protobuf_fields(const Descriptor& message, const SchemaField& parent,
                         std::vector<const Descriptor*>& enclosing, std::vector<SchemaField>& fields) {
  if (std::ranges::find(enclosing, &message) != enclosing.end()) return;
  enclosing.push_back(&message);
  const std::string_view dot = parent.id.empty() ? "" : ".";
  for (int i = 0; i < message.field_count() && fields.size() < kMaxSchemaFields; ++i) {
    const FieldDescriptor& declared = *message.field(i);
    const SchemaField field{.id = fmt::format("{}{}{}", parent.id, dot, declared.number()),
                            .parent = parent.id,
                            .name = fmt::format("{}{}{}", parent.name, dot, std::string(declared.name())),
                            .type = (declared.is_repeated() ? "repeated " : "") + std::string(declared.type_name()),
                            .required = declared.is_required(),
                            .optional = !declared.is_required()};
    fields.push_back(field);
    if (declared.message_type() != nullptr) add_protobuf_fields(*declared.message_type(), field, enclosing, fields);
  }
  enclosing.pop_back();
}

}  // namespace

std::vector<SchemaField> protobuf_fields(const Descriptor& message) {
  std::vector<SchemaField> fields;
  std::vector<const Descriptor*> enclosing;
  add_protobuf_fields(message, {}, enclosing, fields);
  return fields;
}

SchemaField json_field(const std::string& parent, std::string_view step, bool required) {
  const bool dotted = !parent.empty() && step != "[]" && step != "{}";
  const std::string path = fmt::format("{}{}{}", parent, dotted ? "." : "", step);
  return {.id = path, .parent = parent, .name = path, .required = required};
}

}  // namespace skerry::events::internal
