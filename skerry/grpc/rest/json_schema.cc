// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/rest/json_schema.h"

#include <algorithm>

#include "skerry/grpc/validation/schema_keywords.h"
#include "skerry/http/internal/error_schema.h"

namespace skerry::grpc {
namespace {

using boost::json::array;
using boost::json::object;
using google::protobuf::Descriptor;
using google::protobuf::EnumDescriptor;
using google::protobuf::FieldDescriptor;

/// Messages nested deeper than this do not become query parameters.
constexpr std::size_t kQueryDepthMax = 4;

object type_schema(std::string_view type, std::string_view format = {}) {
  object made{{"type", type}};
  if (!format.empty()) made["format"] = format;
  return made;
}

/// The types whose JSON form is not an object of their fields.
const object* well_known(std::string_view name) {
  static const std::unordered_map<std::string_view, object> kTypes{
      {"google.protobuf.Timestamp", type_schema("string", "date-time")},
      {"google.protobuf.Duration", type_schema("string", "duration")},
      {"google.protobuf.FieldMask", type_schema("string")},
      {"google.protobuf.Struct", type_schema("object")},
      {"google.protobuf.Any", type_schema("object")},
      {"google.protobuf.Value", object()},
      {"google.protobuf.ListValue", object{{"type", "array"}, {"items", object()}}},
      {"google.protobuf.DoubleValue", type_schema("number", "double")},
      {"google.protobuf.FloatValue", type_schema("number", "float")},
      {"google.protobuf.Int64Value", type_schema("string", "int64")},
      {"google.protobuf.UInt64Value", type_schema("string", "uint64")},
      {"google.protobuf.Int32Value", type_schema("integer", "int32")},
      {"google.protobuf.UInt32Value", type_schema("integer", "int64")},
      {"google.protobuf.BoolValue", type_schema("boolean")},
      {"google.protobuf.StringValue", type_schema("string")},
      {"google.protobuf.BytesValue", type_schema("string", "byte")},
      {"google.api.HttpBody", type_schema("string", "binary")},
  };
  const auto found = kTypes.find(name);
  return found != kTypes.end() ? &found->second : nullptr;
}

object enum_schema(const EnumDescriptor& type) {
  array names;
  for (int i = 0; i < type.value_count(); ++i) names.emplace_back(type.value(i)->name());
  return {{"type", "string"}, {"enum", std::move(names)}};
}

}  // namespace

struct JsonSchemas::Query {
  const std::vector<std::string>& in_path;
  std::string_view body;
  array parameters;
  std::size_t depth = 0;
};

void JsonSchemas::describe(std::string_view name, object& target) const {
  const auto found = comments_.find(name);
  if (found != comments_.end()) target["description"] = found->second;
}

boost::json::value JsonSchemas::of_message(const Descriptor& message) {
  if (const object* known = well_known(message.full_name())) return *known;
  const std::string name(std::string_view{message.full_name()});
  if (!schemas_.contains(name)) {
    // Register the type before its fields, which may be recursive.
    schemas_[name] = nullptr;
    object properties;
    for (int i = 0; i < message.field_count(); ++i) {
      properties[message.field(i)->json_name()] = of_field(*message.field(i));
    }
    object made{{"type", "object"}, {"properties", std::move(properties)}};
    validation::add_required_fields(message, made);
    describe(name, made);
    schemas_[name] = std::move(made);
  }
  return object{{"$ref", "#/components/schemas/" + name}};
}

boost::json::value JsonSchemas::of_value(const FieldDescriptor& field) {
  switch (field.type()) {
    case FieldDescriptor::TYPE_DOUBLE:
      return type_schema("number", "double");
    case FieldDescriptor::TYPE_FLOAT:
      return type_schema("number", "float");
    case FieldDescriptor::TYPE_BOOL:
      return type_schema("boolean");
    case FieldDescriptor::TYPE_STRING:
      return type_schema("string");
    case FieldDescriptor::TYPE_BYTES:
      return type_schema("string", "byte");
    case FieldDescriptor::TYPE_ENUM:
      return enum_schema(*field.enum_type());
    case FieldDescriptor::TYPE_MESSAGE:
    case FieldDescriptor::TYPE_GROUP:
      return of_message(*field.message_type());
    default:
      break;
  }
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT64:
      return type_schema("string", "int64");
    case FieldDescriptor::CPPTYPE_UINT64:
      return type_schema("string", "uint64");
    case FieldDescriptor::CPPTYPE_UINT32:
      return type_schema("integer", "int64");
    default:
      return type_schema("integer", "int32");
  }
}

boost::json::value JsonSchemas::of_field(const FieldDescriptor& field) {
  boost::json::value made;
  if (field.is_map()) {
    made = object{{"type", "object"}, {"additionalProperties", of_value(*field.message_type()->field(1))}};
  } else if (field.is_repeated()) {
    made = object{{"type", "array"}, {"items", of_value(field)}};
  } else {
    made = of_value(field);
  }
  validation::add_rule_keywords(field, made.as_object());
  // A $ref must not have sibling keys.
  if (made.as_object().contains("$ref") && comments_.contains(field.full_name())) {
    made = object{{"allOf", array{std::move(made)}}};
  }
  describe(field.full_name(), made.as_object());
  return made;
}

boost::json::value JsonSchemas::of_path(const Descriptor& message, std::string_view path) {
  const Descriptor* type = &message;
  const FieldDescriptor* field = nullptr;
  while (type != nullptr && !path.empty()) {
    const std::size_t end = std::min(path.find('.'), path.size());
    field = type->FindFieldByName(std::string(path.substr(0, end)));
    type = field != nullptr ? field->message_type() : nullptr;
    path.remove_prefix(std::min(end + 1, path.size()));
  }
  return field != nullptr ? of_field(*field) : type_schema("string");
}

array JsonSchemas::query_parameters(const Descriptor& request, const std::vector<std::string>& in_path,
                                    std::string_view body) {
  Query query{in_path, body, {}};
  if (body != "*") add_query(request, "", query);
  return std::move(query.parameters);
}

void JsonSchemas::add_query(const Descriptor& message, const std::string& prefix, Query& query) {
  if (++query.depth <= kQueryDepthMax) {
    for (int i = 0; i < message.field_count(); ++i) {
      const FieldDescriptor& field = *message.field(i);
      const bool covered = (prefix.empty() && field.name() == query.body) ||
                           std::ranges::find(query.in_path, prefix + std::string(field.name())) != query.in_path.end();
      const bool is_message =
          field.message_type() != nullptr && well_known(field.message_type()->full_name()) == nullptr;
      if (covered || (is_message && field.is_repeated())) continue;
      const std::string name = prefix + std::string(field.name());
      if (is_message) {
        add_query(*field.message_type(), name + ".", query);
      } else {
        query.parameters.push_back(object{{"name", name}, {"in", "query"}, {"schema", of_field(field)}});
      }
    }
  }
  --query.depth;
}

object JsonSchemas::take() && {
  schemas_["Error"] = http::internal::standard_error_schema();
  return std::move(schemas_);
}

}  // namespace skerry::grpc
