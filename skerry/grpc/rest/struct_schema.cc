// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/rest/struct_schema.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "skerry/base/internal/text.h"

namespace skerry::grpc {
namespace {

using http::internal::TypeShape;
using skerry::internal::Constraints;

/// "PageArticle" for shop::Page<shop::Article>.
std::string joined_type_name(std::string_view type) {
  std::string name;
  while (!type.empty()) {
    std::string_view word = type.substr(0, type.find_first_of("<>, "));
    type.remove_prefix(std::min(word.size() + 1, type.size()));
    if (const std::size_t scope = word.rfind("::"); scope != std::string_view::npos) word.remove_prefix(scope + 2);
    if (word == "basic_string") word = "string";
    if (word.empty() || word == "(anonymous" || (word == "char" && name.ends_with("String"))) continue;
    name += name.empty() ? word.front() : to_upper(word.front());
    name += word.substr(1);
    // Each compiler spells its arguments differently.
    if (word == "Keyed") break;
  }
  return name;
}

/// "Item" for shop::Item, "TagsBody" for Keyed<"tags", ...>, and "GiftBodyItem" for Keyed<"gift", shop::Item>.
std::string struct_name(const TypeShape& shape) {
  constexpr std::string_view kIntroduction = "T = ";
  std::string_view type = shape.signature;
  type.remove_prefix(type.find(kIntroduction) + kIntroduction.size());
  if (type.starts_with("skerry::Keyed<")) {
    const std::string_view key = shape.fields.front().key;
    const TypeShape value = shape.fields.front().shape();
    return fmt::format("{}{}Body{}", to_upper(key.front()), key.substr(1),
                       value.kind == TypeShape::Kind::kStruct ? struct_name(value) : "");
  }
  type = type.substr(0, type.find_first_of(";]"));
  const std::size_t scope = type.rfind("::", type.find('<'));
  if (scope != std::string_view::npos) type.remove_prefix(scope + 2);
  return joined_type_name(type);
}

/// "order.Item" for the struct shop::Item of the service "order", with only the characters that OpenAPI allows in a
/// component's name.
std::string component_name(std::string_view service, const TypeShape& shape) {
  std::string name = fmt::format("{}.{}", service, struct_name(shape));
  for (char& c : name) {
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    if (!is_letter && !(c >= '0' && c <= '9') && c != '.' && c != '-') c = '_';
  }
  return name;
}

boost::json::object integer_schema(const TypeShape& shape) {
  const bool fits_int32 = shape.bytes < 4 || (shape.bytes == 4 && !shape.is_unsigned);
  boost::json::object schema{{"type", "integer"}, {"format", fits_int32 ? "int32" : "int64"}};
  if (shape.is_unsigned) schema["minimum"] = 0;
  if (shape.bytes < 4 || (shape.bytes == 4 && shape.is_unsigned)) {
    const std::int64_t limit = std::int64_t{1} << (8 * shape.bytes - (shape.is_unsigned ? 0 : 1));
    if (!shape.is_unsigned) schema["minimum"] = -limit;
    schema["maximum"] = limit - 1;
  }
  return schema;
}

std::string_view number_format(const TypeShape& shape) {
  if (shape.bytes > sizeof(double)) return "decimal";
  return shape.bytes == sizeof(float) ? "float" : "double";
}

boost::json::object enum_schema(const TypeShape& shape) {
  boost::json::array values;
  for (const char* enumerator : shape.enumerators) values.emplace_back(skerry::internal::enumerator_text(enumerator));
  return {{"type", "string"}, {"enum", std::move(values)}};
}

/// Adds the constraints that apply to the schema's type.
boost::json::object constrained(boost::json::object schema, const Constraints& limits) {
  JsonWriter out;
  write_constraints(out.begin_object(), limits, schema.at("type").as_string());
  const boost::json::value keywords =
      parse_json_value(std::move(out.end_object()).text()).value_or(boost::json::object());
  for (const auto& [keyword, value] : keywords.as_object()) {
    const bool is_minimum = keyword == "minimum" || keyword == "exclusiveMinimum";
    if (!is_minimum && keyword != "maximum" && keyword != "exclusiveMaximum") {
      schema[keyword] = value;
      continue;
    }
    // The tighter bound wins. In OpenAPI 3.0, an exclusive one is a flag beside the number.
    boost::json::value& bound = schema[is_minimum ? "minimum" : "maximum"];
    const double step = bound.is_null() ? 0 : value.to_number<double>() - bound.to_number<double>();
    if (is_minimum ? step < 0 : step > 0) continue;
    bound = value;
    if (keyword.starts_with("exclusive")) schema[keyword] = true;
  }
  return schema;
}

boost::json::object or_null(boost::json::object schema) {
  // OpenAPI 3.0 ignores what stands beside a reference, and an enum has to list null.
  if (schema.contains("$ref")) return {{"allOf", boost::json::array(1, schema)}, {"nullable", true}};
  if (schema.empty() || schema.contains("nullable")) return schema;
  if (boost::json::value* values = schema.if_contains("enum")) values->as_array().emplace_back(nullptr);
  schema["nullable"] = true;
  return schema;
}

/// Leaves out an empty default, because some generators make a property that has a default mandatory.
void add_default(boost::json::object& schema, const http::internal::FieldShape& field) {
  if (field.write_default == nullptr || field.is_required) return;
  const auto write = [&field] {
    JsonWriter out;
    field.write_default(out);
    return std::move(out).text();
  };
  const std::string text = write();
  const bool is_generated = text != write();
  if (is_generated || text == "null" || text == "0" || text == "false" || text == R"("")") return;
  if (Result<boost::json::value> value = parse_json_value(text)) schema["default"] = *std::move(value);
}

}  // namespace

boost::json::object StructSchemas::of(http::internal::ShapeFunction type, bool rejects_unknown_fields) {
  return of_type(type, rejects_unknown_fields ? Use::kStrictRequest : Use::kRequest, {});
}

boost::json::object StructSchemas::of_response(http::internal::ShapeFunction type) {
  return of_type(type, Use::kResponse, {});
}

boost::json::object StructSchemas::of_parameter(const http::internal::FieldShape& field) {
  return of_field(field, Use::kRequest, false);
}

boost::json::object StructSchemas::of_type(http::internal::ShapeFunction type, Use use, Constraints limits) {
  using Kind = TypeShape::Kind;
  const TypeShape shape = type();
  if (limits.format.empty()) limits.format = shape.constraints.format;
  if (limits.pattern.empty()) limits.pattern = shape.constraints.pattern;
  switch (shape.kind) {
    case Kind::kAny:
      break;
    case Kind::kBool:
      return {{"type", "boolean"}};
    case Kind::kInteger:
      return constrained(integer_schema(shape), limits);
    case Kind::kNumber:
      return constrained({{"type", "number"}, {"format", number_format(shape)}}, limits);
    case Kind::kString:
      return constrained({{"type", "string"}}, limits);
    case Kind::kEnum:
      return enum_schema(shape);
    case Kind::kOptional: {
      boost::json::object schema = of_type(shape.element, use, limits);
      return limits.refuses_null ? schema : or_null(schema);
    }
    case Kind::kArray: {
      boost::json::object schema{{"type", "array"}, {"items", of_type(shape.element, use, limits.for_elements())}};
      if (shape.is_set) schema["uniqueItems"] = true;
      return constrained(std::move(schema), limits);
    }
    case Kind::kMap:
      return constrained(
          {{"type", "object"}, {"additionalProperties", of_type(shape.element, use, limits.for_elements())}}, limits);
    case Kind::kStruct:
      return {{"$ref", "#/components/schemas/" + add_struct(shape, use)}};
    case Kind::kUnion:
      return of_union(shape, use);
  }
  return {};
}

boost::json::object StructSchemas::of_union(const TypeShape& shape, Use use) {
  boost::json::array alternatives;
  boost::json::object by_tag;
  for (const http::internal::FieldShape& alternative : shape.fields) {
    boost::json::object schema = of_type(alternative.shape, use, {});
    if (const boost::json::value* reference = schema.if_contains("$ref")) by_tag[alternative.key] = *reference;
    alternatives.emplace_back(std::move(schema));
  }
  // What takes the unknown tags also matches the known ones.
  if (by_tag.size() < alternatives.size()) return {{"type", "object"}, {"anyOf", std::move(alternatives)}};
  const boost::json::object discriminator{{"propertyName", shape.tag_key}, {"mapping", std::move(by_tag)}};
  return {{"type", "object"}, {"oneOf", std::move(alternatives)}, {"discriminator", discriminator}};
}

boost::json::object StructSchemas::of_field(const http::internal::FieldShape& field, Use use, bool may_be_null) {
  Constraints limits = use != Use::kResponse && field.constraints != nullptr ? *field.constraints : Constraints();
  if (!may_be_null) limits.refuses_null = true;
  boost::json::object schema = of_type(field.shape, use, limits);
  if (use != Use::kResponse) add_default(schema, field);
  return schema;
}

std::string StructSchemas::add_struct(const TypeShape& shape, Use use) {
  const bool is_request = use != Use::kResponse;
  const auto [entry, is_new] = names_.try_emplace({shape.fields.data(), shape.signature, use});
  std::string& name = entry->second;
  if (!is_new) return name;
  const auto other = names_.find({shape.fields.data(), shape.signature, is_request ? Use::kResponse : Use::kRequest});
  const std::string wanted =
      other == names_.end() ? component_name(service_, shape) : other->second + (is_request ? "Input" : "Output");
  name = wanted;
  for (int number = 2; schemas_.contains(name); ++number) name = fmt::format("{}{}", wanted, number);
  // The name is taken first, because a field may refer to this struct.
  schemas_[name] = nullptr;
  boost::json::object properties;
  boost::json::array required;
  if (!shape.tag_key.empty()) {
    properties[shape.tag_key] =
        boost::json::object{{"type", "string"}, {"enum", boost::json::array(1, boost::json::value(shape.tag_value))}};
    required.emplace_back(shape.tag_key);
  }
  for (const http::internal::FieldShape& field : shape.fields) {
    properties[field.key] = of_field(field, use, is_request || field.writes_null);
    if (is_request ? field.is_required : field.is_always_written) required.emplace_back(field.key);
  }
  boost::json::object schema{{"type", "object"}, {"properties", std::move(properties)}};
  if (!required.empty()) schema["required"] = std::move(required);
  if (use == Use::kStrictRequest) schema["additionalProperties"] = false;
  // If a field has referred to the name, the schemas differ.
  if (other != names_.end() && schemas_[other->second].as_object() == schema) {
    schemas_.erase(name);
    name = other->second;
  } else {
    schemas_[name] = std::move(schema);
  }
  return name;
}

}  // namespace skerry::grpc
