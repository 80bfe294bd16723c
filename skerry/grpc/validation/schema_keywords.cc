// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/validation/schema_keywords.h"

#include <cmath>
#include <cstdlib>
#include <map>

#include "skerry/grpc/validation/rule.h"

namespace skerry::grpc::validation {
namespace {

using boost::json::array;
using boost::json::object;
using Keywords = std::multimap<std::string_view, std::string_view>;

// A value in the protobuf JSON mapping.
boost::json::value json_of(const Value& value, const FieldDescriptor& field) {
  const std::string_view kind = kind_of(field);
  if (const auto* text = std::get_if<std::string>(&value)) return boost::json::string(*text);
  if (const auto* real = std::get_if<double>(&value); real != nullptr && std::isfinite(*real)) {
    // Through text, so that the float 0.1 does not become 0.10000000149.
    return std::strtod(text_of(value, field).c_str(), nullptr);
  }
  if (const auto* number = std::get_if<Integer>(&value)) {
    if (kind == "bool") return *number != 0;
    if (kind.ends_with("32")) return static_cast<std::int64_t>(*number);
  }
  return boost::json::string(text_of(value, field));
}

void add_sizes(const Rule& group, object& schema) {
  static const Keywords kSizes{{"len", "minLength"},           {"len", "maxLength"},          {"min_len", "minLength"},
                               {"max_len", "maxLength"},       {"min_items", "minItems"},     {"max_items", "maxItems"},
                               {"min_pairs", "minProperties"}, {"max_pairs", "maxProperties"}};
  for (const auto& [rule, keyword] : kSizes) {
    if (group.find(rule) != nullptr) schema[keyword] = static_cast<std::uint64_t>(group.number(rule));
  }
}

void add_bound(const Rule* bound, const FieldDescriptor& field, object& schema) {
  if (bound == nullptr) return;
  const boost::json::value number = json_of(bound->values[0], field);
  if (!number.is_number()) return;
  schema[bound->name.starts_with("gt") ? "minimum" : "maximum"] = number;
  if (bound->name == "gt") schema["exclusiveMinimum"] = true;
  if (bound->name == "lt") schema["exclusiveMaximum"] = true;
}

object value_keywords(const FieldDescriptor& field, const Rule& group) {
  static const Keywords kFormats{{"email", "email"}, {"hostname", "hostname"},     {"ipv4", "ipv4"}, {"ipv6", "ipv6"},
                                 {"uri", "uri"},     {"uri_ref", "uri-reference"}, {"uuid", "uuid"}};
  object schema;
  add_sizes(group, schema);
  for (const auto& [rule, format] : kFormats) {
    if (group.number(rule) != 0) schema["format"] = format;
  }
  if (const Bounds bounds(group); !bounds.is_reversed()) {
    add_bound(bounds.low, field, schema);
    add_bound(bounds.high, field, schema);
  }
  for (const Rule& rule : group.children) {
    array values;
    for (const Value& value : rule.values) values.push_back(json_of(value, field));
    if (values.empty()) continue;
    if (rule.name == "pattern" || rule.name == "example") schema[rule.name] = values[0];
    if (rule.name == "const" || rule.name == "in") schema["enum"] = values;
    if (rule.name == "not_in") schema["not"].emplace_object()["enum"] = values;
  }
  return schema;
}

void add_value_keywords(const FieldDescriptor& field, const Rule& rules, Integer ignore, object& schema) {
  const std::string_view kind = kind_of(field);
  // The rules of these kinds do not describe their JSON text.
  if (kind == "bytes" || kind == "any" || kind == "field_mask" || kind == "duration" || kind == "timestamp") return;
  const object keywords = value_keywords(field, rules.group(kind));
  if (keywords.empty() || ignore == kIgnoreAlways) return;
  if (ignore == kIgnoreIfZero && field.message_type() == nullptr) {
    Value zero = Integer{0};
    if (kind == "string") zero = std::string();
    if (kind == "float" || kind == "double") zero = 0.0;
    object only_zero;
    only_zero["enum"].emplace_array().push_back(json_of(zero, field));
    schema["anyOf"] = array{keywords, only_zero};
  } else {
    for (const auto& keyword : keywords) schema[keyword.key()] = keyword.value();
  }
}

}  // namespace

void add_rule_keywords(const FieldDescriptor& field, object& schema) {
  const Rule rules = rules_of(field);
  const Integer ignore = ignore_mode(field, rules);
  if (rules.children.empty() || ignore == kIgnoreAlways) return;
  if (!field.is_repeated()) return add_value_keywords(field, rules, field.has_presence() ? 0 : ignore, schema);
  const bool is_map = field.is_map();
  const Rule& group = rules.group(is_map ? "map" : "repeated");
  add_sizes(group, schema);
  if (ignore == kIgnoreIfZero) schema.erase(is_map ? "minProperties" : "minItems");
  if (group.number("unique") != 0) schema["uniqueItems"] = true;
  const Rule& each = group.group(is_map ? "values" : "items");
  add_value_keywords(is_map ? *field.message_type()->map_value() : field, each, each.number("ignore"),
                     schema[is_map ? "additionalProperties" : "items"].as_object());
}

void add_required_fields(const Descriptor& type, object& schema) {
  array names;
  for (int i = 0; i < type.field_count(); ++i) {
    const Rule rules = rules_of(*type.field(i));
    if (rules.number("required") != 0 && rules.number("ignore") != kIgnoreAlways) {
      names.emplace_back(type.field(i)->json_name());
    }
  }
  if (!names.empty()) schema["required"] = std::move(names);
}

}  // namespace skerry::grpc::validation
