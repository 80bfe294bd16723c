// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/formats/spring_binder.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>
#include <set>
#include <vector>

#include "skerry/base/internal/loose_json.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/type_mapping.h"
#include "skerry/config/formats/spring_name.h"
#include "skerry/config/formats/spring_text.h"

namespace skerry::config::internal {
namespace {

using skerry::internal::LooseJson;
using BoundValue = Result<boost::json::value>;

struct Property {
  std::string_view key;
  std::vector<NameElement> name;
  std::string_view text;
};

// The properties that begin with the same `depth` elements.
struct Branch {
  std::size_t depth = 0;
  /// The one that has no further element.
  const Property* own = nullptr;
  std::vector<const Property*> below;

  void add(const Property* property, std::size_t elements) {
    depth = elements;
    if (property->name.size() > depth) {
      below.push_back(property);
    } else if (own == nullptr || is_canonical_name(property->key)) {
      own = property;
    }
  }
};

// Empty if any type will do.
std::string schema_type(LooseJson schema) {
  for (const boost::json::value& type : schema["type"].items()) {
    if (LooseJson(type).text() != "null") return LooseJson(type).text();
  }
  return schema["type"].text();
}

// Spring also reads a number of milliseconds, and ISO 8601.
std::string with_duration_units(std::string word) {
  if (parse_number(word)) return word + "ms";
  const bool is_iso = trim_start(word, "-").starts_with('p');
  // Before the T, an M would be a month.
  if (is_iso && !word.substr(0, word.find('t')).contains('m'))
    std::erase_if(word, [](char c) { return c == 'p' || c == 't'; });
  return word;
}

std::optional<boost::json::value> java_integer(std::string_view word) {
  if (const auto number = parse_number(word)) return boost::json::value(*number);
  const std::size_t prefix = word.starts_with("0x") ? 2 : word.starts_with('#') ? 1 : 0;
  std::uint64_t number = 0;
  const auto [end, error] =
      std::from_chars(word.data() + prefix, word.data() + word.size(), number, prefix > 0 ? 16 : 10);
  if (error != std::errc() || end != word.data() + word.size()) return std::nullopt;
  return boost::json::value(number);
}

boost::json::value convert_scalar(std::string_view text, LooseJson schema) {
  const std::string type = schema_type(schema);
  const std::string word = lower_case(trim_start(trim(text), "+"));
  // YAML 1.1 has made a boolean of an unquoted `on` or `off`.
  const std::string_view as_switch = word == "true" ? "on" : word == "false" ? "off" : text;
  for (const std::string_view name : {text, as_switch}) {
    for (const boost::json::value& choice : schema["enum"].items()) {
      if (uniform_name(LooseJson(choice).text()) == uniform_name(name)) return choice;
    }
  }
  if (schema["pattern"].text().contains(skerry::internal::StandardMapping<std::chrono::seconds>::kPattern)) {
    return word.empty() ? boost::json::value() : boost::json::value(with_duration_units(word));
  }
  if (type.empty()) {
    BoundValue guessed = parse_json_value(text);
    if (guessed && (guessed->is_number() || guessed->is_bool())) return *std::move(guessed);
  } else if (type != "string" && word.empty()) {
    return nullptr;
  } else if (type == "boolean") {
    if (word == "true" || word == "on" || word == "yes" || word == "1") return true;
    if (word == "false" || word == "off" || word == "no" || word == "0") return false;
  } else if (type == "integer" || type == "number") {
    if (std::optional<boost::json::value> number = java_integer(word)) return *std::move(number);
    if (const auto number = parse_number<double>(word); number && std::isfinite(*number)) return *number;
  }
  return boost::json::value(text);
}

// In a map of scalars or lists, the key is the whole rest of the name, so "a" and "a.b" are two entries.
std::map<std::string, Branch> map_entries(const Branch& branch, const std::string& value_type) {
  std::set<std::string_view> scalars;
  for (const Property* property : branch.below) {
    if (property->name.size() == branch.depth + 1) scalars.insert(property->name.back().text);
  }
  std::map<std::string, Branch> entries;
  for (const Property* property : branch.below) {
    std::string key = property->name[branch.depth].text;
    const bool is_flat = value_type.empty() ? scalars.contains(key) : value_type != "object";
    std::size_t end = branch.depth + 1;
    for (; is_flat && end < property->name.size() && !(value_type == "array" && property->name[end].is_index); ++end) {
      key.append(".").append(property->name[end].text);
    }
    // a.b[0] and [a.b][0] have the same key at different depths.
    Branch& entry = entries[key];
    if (entry.below.empty() || entry.depth == end) entry.add(property, end);
  }
  return entries;
}

class Binder {
 public:
  explicit Binder(const ResolveText& resolve) : resolve_(resolve) {}

  BoundValue object(const Branch& branch, LooseJson schema, LooseJson stronger) {
    const boost::json::object* fields = schema["properties"].value().if_object();
    std::map<std::string, Branch> members;
    if (fields == nullptr) {
      members = map_entries(branch, schema_type(schema["additionalProperties"]));
    } else {
      for (const auto& field : *fields) {
        const std::string name = uniform_name(field.key());
        for (const Property* property : branch.below) {
          if (property->name[branch.depth].uniform == name)
            members[std::string(field.key())].add(property, branch.depth + 1);
        }
      }
    }
    boost::json::object bound;
    for (const auto& [key, member] : members) {
      const bool is_set = stronger.value().is_object() && stronger.value().get_object().contains(key);
      if (is_set && !stronger[key].value().is_object()) continue;
      const LooseJson described = fields != nullptr ? schema["properties"][key] : schema["additionalProperties"];
      BoundValue value = any(member, described, stronger[key]);
      if (!value) return value;
      // An empty key above a struct or a map takes nothing away.
      if (!value->is_null() || schema_type(described) != "object") bound[key] = *std::move(value);
    }
    return boost::json::value(std::move(bound));
  }

 private:
  BoundValue any(const Branch& branch, LooseJson schema, LooseJson stronger) {
    const std::string type = schema_type(schema);
    if (branch.own != nullptr && (type != "object" || branch.below.empty())) return single(*branch.own, schema);
    const auto is_element = [&](const Property* property) { return property->name[branch.depth].is_index; };
    if (type == "array" || (type.empty() && std::ranges::all_of(branch.below, is_element))) return list(branch, schema);
    return object(branch, schema, stronger);
  }

  BoundValue single(const Property& property, LooseJson schema) {
    Result<std::optional<std::string>> text = resolve_(property.text);
    if (!text) return fail(std::move(text).error().annotate(property.key));
    if (!*text) return boost::json::value();
    if (schema_type(schema) != "array") return convert_scalar(**text, schema);
    boost::json::array elements;
    for (std::string_view rest = **text; !rest.empty();)
      elements.push_back(convert_scalar(trim(take_until(rest, ',')), schema["items"]));
    if ((*text)->ends_with(',')) elements.push_back(convert_scalar("", schema["items"]));
    return boost::json::value(std::move(elements));
  }

  BoundValue list(const Branch& branch, LooseJson schema) {
    std::map<std::size_t, Branch> elements;
    for (const Property* property : branch.below) {
      const auto index = parse_number<std::size_t>(property->name[branch.depth].text);
      if (!index) return fail(Error::invalid_argument("{}: expected an index of a list, such as [0]", property->key));
      elements[*index].add(property, branch.depth + 1);
    }
    const boost::json::value nothing;
    boost::json::array bound;
    for (const auto& [index, element] : elements) {
      if (index != bound.size()) {
        return fail(Error::invalid_argument("{}: the list has no element {}; a list is always replaced whole",
                                            branch.below.back()->key, bound.size()));
      }
      BoundValue value = any(element, schema["items"], LooseJson(nothing));
      if (!value) return value;
      bound.push_back(*std::move(value));
    }
    return boost::json::value(std::move(bound));
  }

  const ResolveText& resolve_;
};

}  // namespace

Result<boost::json::value> bind_section(const boost::json::object& section, const boost::json::value& schema,
                                        const boost::json::value& stronger, const ResolveText& resolve) {
  std::vector<Property> properties;
  const std::string prefix = section.contains(kSpringPrefixKey) ? LooseJson(section.at(kSpringPrefixKey)).text() : "";
  for (const auto& property : section) {
    const std::string_view key = property.key();
    if (!key.starts_with(prefix)) continue;
    properties.push_back({key, split_property_name(key.substr(prefix.size())), property.value().get_string()});
    if (properties.back().name.size() < kMaxJsonDepth) continue;
    return fail(Error::invalid_argument("a key has {} parts or more", kMaxJsonDepth));
  }
  Branch root;
  for (const Property& property : properties) root.add(&property, 0);
  return Binder(resolve).object(root, LooseJson(schema), LooseJson(stronger));
}

}  // namespace skerry::config::internal
