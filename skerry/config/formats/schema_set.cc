// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/formats/schema_set.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>
#include <set>

#include "skerry/base/internal/saved_text.h"
#include "skerry/base/json.h"
#include "skerry/config/secrets.h"

namespace skerry::config::internal {
namespace {

namespace json = boost::json;
using skerry::internal::TextPattern;

// A schema takes two levels for each level of its documents.
constexpr std::size_t kMaxSchemaNesting = 2 * kMaxJsonDepth + 2;
constexpr std::array<std::string_view, 7> kSchemaTypes{"null",   "boolean", "integer", "number",
                                                       "string", "array",   "object"};
constexpr std::array<std::string_view, 9> kAnnotations{"$schema", "$id",      "$comment",   "title",   "description",
                                                       "default", "examples", "deprecated", "readOnly"};

struct Bound {
  std::string_view keyword;
  std::string_view type;
  bool (*holds)(long double actual, long double limit);
  std::string_view words;
  std::string_view unit;
};
constexpr auto kAtLeast = [](long double actual, long double limit) { return actual >= limit; };
constexpr auto kAtMost = [](long double actual, long double limit) { return actual <= limit; };
constexpr std::array<Bound, 10> kBounds{{
    {"minimum", "number", kAtLeast, "at least", ""},
    {"maximum", "number", kAtMost, "at most", ""},
    {"exclusiveMinimum", "number", [](long double a, long double b) { return a > b; }, "more than", ""},
    {"exclusiveMaximum", "number", [](long double a, long double b) { return a < b; }, "less than", ""},
    {"minLength", "string", kAtLeast, "at least", " characters"},
    {"maxLength", "string", kAtMost, "at most", " characters"},
    {"minItems", "array", kAtLeast, "at least", " elements"},
    {"maxItems", "array", kAtMost, "at most", " elements"},
    {"minProperties", "object", kAtLeast, "at least", " entries"},
    {"maxProperties", "object", kAtMost, "at most", " entries"},
}};

// A number itself, or the length of a string, an array or an object.
long double magnitude(const json::value& value) {
  if (value.is_int64()) return static_cast<long double>(value.get_int64());
  if (value.is_uint64()) return static_cast<long double>(value.get_uint64());
  if (value.is_double()) return value.get_double();
  if (value.is_object()) return static_cast<long double>(value.get_object().size());
  if (value.is_array()) return static_cast<long double>(value.get_array().size());
  return static_cast<long double>(std::ranges::count_if(value.get_string(), [](char c) { return (c & 0xc0) != 0x80; }));
}

std::string_view type_of(const json::value& value) {
  if (value.is_number()) return "number";
  if (value.is_string()) return "string";
  if (value.is_array()) return "array";
  if (value.is_object()) return "object";
  return value.is_bool() ? "boolean" : "null";
}

bool has_type(const json::value& value, std::string_view type) {
  return type_of(value) == type ||
         (type == "integer" && value.is_number() && std::floor(magnitude(value)) == magnitude(value));
}

// The strings of a keyword that holds one string or several.
std::vector<std::string_view> strings_of(const json::value* value) {
  std::vector<std::string_view> strings;
  if (value != nullptr && value->is_string()) strings.emplace_back(value->get_string());
  if (value != nullptr && value->is_array()) {
    for (const json::value& element : value->get_array()) {
      strings.push_back(element.is_string() ? std::string_view(element.get_string()) : "");
    }
  }
  return strings;
}

bool is_supported(std::string_view keyword, const json::value& value) {
  if (std::ranges::count(kBounds, keyword, &Bound::keyword) > 0) return value.is_number();
  if (keyword == "type") {
    const auto types = strings_of(&value);
    return !types.empty() &&
           std::ranges::all_of(types, [](std::string_view type) { return std::ranges::count(kSchemaTypes, type) > 0; });
  }
  if (keyword == "enum" || keyword == "required") return value.is_array();
  if (keyword == "properties" || keyword == "items") return value.is_object();
  if (keyword == "additionalProperties") return value.is_object() || value.is_bool();
  if (keyword == "writeOnly" || keyword == "uniqueItems") return value.is_bool();
  if (keyword == "pattern") return value.is_string() && TextPattern(value.get_string()).mistake().empty();
  if (keyword == "format") return value.is_string() && skerry::internal::is_checked_format(value.get_string());
  return std::ranges::count(kAnnotations, keyword) > 0;
}

Result<> check_keywords(const json::value& schema) {
  if (!schema.is_object()) return fail(Error::invalid_argument("expected a JSON Schema object"));
  for (const auto& member : schema.get_object()) {
    const std::string_view keyword = member.key();
    const json::value& value = member.value();
    if (!is_supported(keyword, value)) {
      return fail(Error::invalid_argument("the keyword {} is invalid or unsupported", keyword));
    }
    Result<> checked;
    if (keyword == "properties") {
      for (const auto& field : value.get_object()) {
        if (checked) checked = check_keywords(field.value());
      }
    } else if ((keyword == "items" || keyword == "additionalProperties") && value.is_object()) {
      checked = check_keywords(value);
    }
    if (!checked) return checked;
  }
  return {};
}

std::optional<std::string> text_violation(const json::object& schema, std::string_view text,
                                          SchemaSet::Patterns& patterns) {
  for (const std::string_view pattern : strings_of(schema.if_contains("pattern"))) {
    if (!patterns.try_emplace(pattern, pattern).first->second.occurs_in(text)) {
      return fmt::format("expected a match of {}", pattern);
    }
  }
  const json::value* format = schema.if_contains("format");
  return format != nullptr ? skerry::internal::format_problem(format->get_string(), text) : std::nullopt;
}

// The same text for equal values, whatever the order of their keys and the spelling of their numbers.
std::string canonical_text(const json::value& value) {
  if (value.is_primitive()) return value.is_number() ? fmt::to_string(magnitude(value)) : json_text(value);
  std::vector<std::string> parts;
  if (value.is_array()) {
    for (const json::value& element : value.get_array()) parts.push_back(canonical_text(element));
  } else {
    for (const auto& [key, member] : value.get_object()) parts.push_back(json_text(key) + canonical_text(member));
    std::ranges::sort(parts);
  }
  return fmt::format("{}({})", type_of(value), fmt::join(parts, ","));
}

std::optional<std::string> violation(const json::object& schema, const json::value& value,
                                     SchemaSet::Patterns& patterns) {
  const auto types = strings_of(schema.if_contains("type"));
  if (!types.empty() && std::ranges::none_of(types, [&](std::string_view type) { return has_type(value, type); })) {
    return fmt::format("expected {}, got {}", fmt::join(types, " or "), type_of(value));
  }
  // Only the service can check what is inside a secret.
  if (value.is_string() && has_secret(value.get_string())) return std::nullopt;
  if (const json::value* choices = schema.if_contains("enum")) {
    const auto is_same = [&](const json::value& choice) {
      return choice.is_number() && value.is_number() ? magnitude(choice) == magnitude(value) : choice == value;
    };
    if (std::ranges::none_of(choices->get_array(), is_same)) return "expected one of " + json_text(*choices);
  }
  for (const Bound& bound : kBounds) {
    const json::value* limit = schema.if_contains(bound.keyword);
    if (limit != nullptr && type_of(value) == bound.type && !bound.holds(magnitude(value), magnitude(*limit))) {
      const std::string number = limit->is_double() ? fmt::format("{}", limit->get_double()) : json_text(*limit);
      return fmt::format("expected {} {}{}", bound.words, number, bound.unit);
    }
  }
  for (const std::string_view key : strings_of(schema.if_contains("required"))) {
    if (value.is_object() && !value.get_object().contains(key)) return fmt::format("the field {} is required", key);
  }
  if (const json::value* unique = schema.if_contains("uniqueItems");
      unique != nullptr && unique->get_bool() && value.is_array()) {
    std::set<std::string> seen;
    for (const json::value& element : value.get_array()) {
      if (!seen.insert(canonical_text(element)).second) return "expected no duplicates";
    }
  }
  return value.is_string() ? text_violation(schema, value.get_string(), patterns) : std::nullopt;
}

}  // namespace

Result<json::value> parse_schema(std::string_view text) {
  const Result<std::string> decoded = decode_saved_text(text);
  if (!decoded) return fail(decoded.error());
  Result<json::value> schema = parse_json_value(*decoded, {.depth_max = kMaxSchemaNesting});
  if (!schema) return schema;
  if (Result<> checked = check_keywords(*schema); !checked) return fail(std::move(checked));
  return schema;
}

SchemaSet::SchemaSet(const std::vector<json::value>& schemas) {
  for (const json::value& schema : schemas) schemas_.push_back(&schema.get_object());
}

SchemaSet SchemaSet::member(std::string_view key) const {
  SchemaSet found;
  for (const json::object* schema : schemas_) {
    const json::value* fields = schema->if_contains("properties");
    const json::value* field = fields != nullptr ? fields->get_object().if_contains(key) : nullptr;
    if (field == nullptr) field = schema->if_contains("additionalProperties");
    if (field != nullptr && field->is_object()) found.schemas_.push_back(&field->get_object());
  }
  return found;
}

SchemaSet SchemaSet::element() const {
  SchemaSet found;
  for (const json::object* schema : schemas_) {
    if (const json::value* items = schema->if_contains("items")) found.schemas_.push_back(&items->get_object());
  }
  return found;
}

bool SchemaSet::expects(std::string_view type) const {
  return std::ranges::any_of(schemas_, [&](const json::object* schema) {
    return std::ranges::count(strings_of(schema->if_contains("type")), type) > 0;
  });
}

bool SchemaSet::any_has(std::string_view keyword, bool flag) const {
  return std::ranges::any_of(schemas_, [&](const json::object* schema) {
    const json::value* value = schema->if_contains(keyword);
    return value != nullptr && value->is_bool() && value->get_bool() == flag;
  });
}

std::string SchemaSet::known_fields() const {
  std::set<std::string_view> names;
  for (const json::object* schema : schemas_) {
    if (const json::value* fields = schema->if_contains("properties")) {
      for (const auto& field : fields->get_object()) names.insert(field.key());
    }
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

SchemaSet::Problems SchemaSet::check(const json::value& document) const {
  Problems problems;
  Patterns patterns;
  check(document, "", false, patterns, problems);
  return problems;
}

void SchemaSet::check(const json::value& value, const std::string& path, bool is_secret, Patterns& patterns,
                      Problems& problems) const {
  for (const json::object* schema : schemas_) {
    if (const std::optional<std::string> found = violation(*schema, value, patterns)) {
      problems.invalid.push_back(path.empty() ? *found : path + ": " + *found);
      break;
    }
  }
  is_secret = is_secret || any_has("writeOnly", true);
  if (value.is_object()) {
    for (const auto& field : value.get_object()) {
      const std::string field_path = path + (path.empty() ? "" : ".") + std::string(field.key());
      const SchemaSet schemas = member(field.key());
      if (schemas.empty() && any_has("additionalProperties", false)) {
        problems.invalid.push_back(fmt::format("{}: unknown field (expected {})", field_path, known_fields()));
        problems.unknown.push_back(problems.invalid.back());
      }
      schemas.check(field.value(), field_path, is_secret, patterns, problems);
    }
  } else if (value.is_array()) {
    const SchemaSet schemas = element();
    for (std::size_t i = 0; i < value.get_array().size(); ++i) {
      schemas.check(value.get_array()[i], fmt::format("{}[{}]", path, i), is_secret, patterns, problems);
    }
  } else if (is_secret && !value.is_null()) {
    const json::string* text = value.if_string();
    if (text == nullptr || (!text->empty() && !has_secret(*text))) problems.exposed.push_back(path);
  }
}

}  // namespace skerry::config::internal
