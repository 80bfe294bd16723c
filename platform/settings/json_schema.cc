// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/json_schema.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>

#include <utility>

#include "platform/settings/setting_types.h"
#include "skerry/base/json.h"

namespace skerry::platform {
namespace {

namespace json = boost::json;
using ShapeKind = SettingShape::Kind;

json::object schema_with(std::string_view keyword, json::value value) {
  json::object schema;
  schema[keyword] = std::move(value);
  return schema;
}

json::array schema_words(const std::vector<std::string>& words) {
  json::array list;
  for (const std::string& word : words) list.emplace_back(word);
  return list;
}

json::object schema_named(std::string_view name) {
  return schema_with("$ref", json::string(fmt::format("#/definitions/{}", name)));
}

/// Every scalar may be quoted, be empty, or hold a reference.
json::object scalar_schema(std::vector<std::string> types, std::string_view pattern, std::string_view expected) {
  types.emplace_back("string");
  json::object schema = schema_with("type", schema_words(types));
  schema["pattern"] = fmt::format(R"(^({})?$|\$\{{)", pattern);
  // Editors show this instead of the pattern. Other validators ignore it.
  schema["patternErrorMessage"] = fmt::format("Expected {}.", expected);
  return schema;
}

json::object scalar_schemas() {
  constexpr std::string_view kNumber = R"([-+]?[0-9.]+([eE][-+]?[0-9]+)?|0x[0-9a-fA-F]+|0o[0-7]+)";
  json::object all;
  all["reference"] = scalar_schema({}, "", "one of the listed words, or a reference such as ${NAME}");
  all["boolean"] = scalar_schema({"boolean"}, "true|True|TRUE|false|False|FALSE", "true or false");
  all["integer"] = scalar_schema({"integer"}, kNumber, "an integer");
  all["number"] = scalar_schema({"number"}, kNumber, "a number");
  all["size"] = scalar_schema({"number"}, size_pattern(), "a size such as 64KiB, 512MiB or 2GiB");
  // Only 0 needs no unit.
  json::object duration = scalar_schema({"integer"}, duration_pattern(), "a duration such as 250ms, 15s, 1h30m or 15d");
  duration["minimum"] = 0;
  duration["maximum"] = 0;
  all["duration"] = std::move(duration);
  for (const char* name : {"string", "secret", "path"}) {
    all[name] = schema_with("type", schema_words({"string", "number", "boolean"}));
  }
  return all;
}

json::value typed_default(const SettingShape& key) {
  json::value text = json::string(key.default_value);
  return key.kind == ShapeKind::kString ? text : parse_json_value(key.default_value).value_or(text);
}

/// Each mapping becomes a definition, under its name or else under its path.
class SchemaWriter {
 public:
  json::object mapping(const SettingShape& shape, const std::string& path, bool guards_access) {
    json::object keys;
    std::vector<std::string> required;
    for (const SettingShape& key : shape.parts) {
      json::object entry = schema_with("title", json::string(key.type_text()));
      entry["description"] = key.text;
      if (key.is_required) required.push_back(key.key);
      if (!key.is_required && !key.default_value.empty()) entry["default"] = typed_default(key);
      entry["anyOf"] = forms(key, path.empty() ? key.key : path + "." + key.key, guards_access, !key.is_required);
      keys[key.key] = std::move(entry);
    }
    json::object schema = schema_with("type", schema_words({"object", "null"}));
    schema["properties"] = std::move(keys);
    if (!required.empty()) schema["required"] = schema_words(required);
    if (!shape.free_prefix.empty()) schema["patternProperties"] = schema_with("^" + shape.free_prefix, true);
    schema["additionalProperties"] = shape.parts.empty();
    return schema;
  }

  const json::object& definitions() const { return definitions_; }

 private:
  json::array forms(const SettingShape& shape, const std::string& path, bool guards_access, bool may_be_null) {
    json::array all;
    add_forms(all, shape, path, guards_access || shape.guards_access);
    if (may_be_null && shape.kind != ShapeKind::kMapping) all.push_back(schema_with("type", "null"));
    return all;
  }

  void add_forms(json::array& all, const SettingShape& shape, const std::string& path, bool guards_access) {
    if (!shape.words.empty()) all.push_back(schema_with("enum", schema_words(shape.words)));
    if (shape.kind == ShapeKind::kMapping) {
      const std::string& name = shape.name.empty() ? path : shape.name;
      if ((shape.name.empty() || !shape.parts.empty()) && !definitions_.contains(name)) {
        json::object defined = mapping(shape, name, guards_access);
        definitions_[name] = std::move(defined);
      }
      all.push_back(schema_named(name));
    } else if (shape.kind == ShapeKind::kList || shape.kind == ShapeKind::kNames) {
      const bool is_list = shape.kind == ShapeKind::kList;
      json::object schema = schema_with("type", is_list ? "array" : "object");
      schema[is_list ? "items" : "additionalProperties"] =
          schema_with("anyOf", forms(shape.parts[0], path, guards_access, !is_list));
      all.push_back(std::move(schema));
      const bool takes_one = shape.is_switch || (!guards_access && shape.parts[0].kind != ShapeKind::kMapping);
      if (is_list && takes_one) add_forms(all, shape.parts[0], path, guards_access);
    } else if (shape.kind == ShapeKind::kEither) {
      for (const SettingShape& part : shape.parts) add_forms(all, part, path, guards_access);
    } else {
      all.push_back(schema_named(shape.kind == ShapeKind::kWord ? "reference" : shape.type_text()));
    }
    if (shape.is_switch || (guards_access && shape.kind == ShapeKind::kMapping)) all.push_back(schema_named("boolean"));
  }

  json::object definitions_ = scalar_schemas();
};

/// One line for each key, so that the difference between two versions is readable.
std::string schema_text(const json::value& value, const std::string& indent) {
  if (!value.is_object() || value.get_object().empty() || value.get_object().contains("anyOf")) return json_text(value);
  std::string text;
  for (const auto& member : value.get_object()) {
    text += fmt::format("{}\n{}  \"{}\": {}", text.empty() ? '{' : ',', indent, std::string_view(member.key()),
                        schema_text(member.value(), indent + "  "));
  }
  return fmt::format("{}\n{}}}", text, indent);
}

}  // namespace

std::string json_schema(const SettingShape& root, std::string_view title) {
  json::object schema = schema_with("$schema", "http://json-schema.org/draft-07/schema#");
  schema["title"] = title;
  SchemaWriter writer;
  for (const auto& member : writer.mapping(root, "", false)) schema[member.key()] = member.value();
  schema["definitions"] = writer.definitions();
  return schema_text(schema, "");
}

}  // namespace skerry::platform
