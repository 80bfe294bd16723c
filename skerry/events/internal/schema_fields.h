// SPDX-License-Identifier: Apache-2.0
//
// Derives an EventSchema from a described struct or a protobuf message.
#pragma once

#include <algorithm>
#include <concepts>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "skerry/base/json.h"
#include "skerry/events/schema.h"

namespace google::protobuf {
class Descriptor;
}

namespace skerry::events::internal {

std::vector<SchemaField> protobuf_fields(const google::protobuf::Descriptor& message);

/// Returns the field `step` ("name", "[]" or "{}") of the field `parent` in JSON.
SchemaField json_field(const std::string& parent, std::string_view step, bool required);

/// Adds the members of T. `Enclosing` are the structs around it; a recursive type is described once.
template <class T, class... Enclosing>
void add_json_members(const std::string& parent, std::vector<SchemaField>& fields);

template <class T, class... Enclosing>
void add_json_field(SchemaField field, std::vector<SchemaField>& fields);

/// Adds the tag, and each struct of the union T as a field such as "method.(card)".
template <class T, class... Enclosing>
void add_json_alternatives(const std::string& parent, std::vector<SchemaField>& fields) {
  using Tags = skerry::internal::UnionTags<T>;
  SchemaField tag = json_field(parent, Tags::kKey, true);
  tag.type = Tags::kIsOpen ? "string" : "enum";
  for (std::size_t i = 0; !Tags::kIsOpen && i < Tags::kTaggedCount; ++i) tag.values.emplace_back(Tags::kTags[i].value);
  fields.push_back(std::move(tag));
  boost::mp11::mp_for_each<boost::mp11::mp_iota_c<Tags::kTaggedCount>>([&](auto index) {
    add_json_field<std::variant_alternative_t<index, T>, Enclosing...>(
        json_field(parent, "(" + std::string(Tags::kTags[index].value) + ")", false), fields);
  });
}

template <class T, class... Enclosing>
void add_json_field(SchemaField field, std::vector<SchemaField>& fields) {
  namespace mapping = skerry::internal;
  if (fields.size() >= kMaxSchemaFields) return;
  const std::string id = field.id;
  const auto add = [&](std::string type) {
    field.type = std::move(type);
    fields.push_back(std::move(field));
  };
  if constexpr (mapping::Converted<T>) {
    if constexpr (std::same_as<mapping::Encoded<T>, std::string> && requires { mapping::MappingOf<T>::kFormat; }) {
      add(std::string(mapping::MappingOf<T>::kFormat) + " string");
    } else {
      add_json_field<mapping::Encoded<T>, Enclosing...>(std::move(field), fields);
    }
  } else if constexpr (mapping::Nullable<T>) {
    field.optional = true;
    // As an element, an optional value is written and read as null.
    if (id.ends_with(']') || id.ends_with('}')) field.required = false;
    add_json_field<typename T::value_type, Enclosing...>(std::move(field), fields);
  } else if constexpr (std::same_as<T, boost::json::value>) {
    add("any");
  } else if constexpr (std::same_as<T, bool>) {
    add("bool");
  } else if constexpr (mapping::JsonInteger<T>) {
    add((std::is_signed_v<T> ? "int" : "uint") + std::to_string(sizeof(T) * 8));
  } else if constexpr (std::is_floating_point_v<T>) {
    add("number");
  } else if constexpr (std::convertible_to<const T&, std::string_view>) {
    add("string");
  } else if constexpr (mapping::DescribedEnum<T>) {
    for (const T value : mapping::enumerator_values<T>()) {
      const std::string quoted = to_json(value);
      field.values.push_back(quoted.substr(1, quoted.size() - 2));
    }
    add("enum");
  } else if constexpr (mapping::Sequence<T>) {
    add(mapping::kIsSet<T> ? "set" : "array");
    add_json_field<typename T::value_type, Enclosing...>(json_field(id, "[]", true), fields);
  } else if constexpr (mapping::kIsStringMap<T>) {
    add("map");
    add_json_field<typename T::mapped_type, Enclosing...>(json_field(id, "{}", true), fields);
  } else if constexpr (mapping::TaggedUnion<T>) {
    add("union");
    add_json_alternatives<T, Enclosing...>(id, fields);
  } else {
    add("object");
    if constexpr (mapping::DescribedStruct<T> && !(std::same_as<T, Enclosing> || ...)) {
      add_json_members<T, Enclosing...>(id, fields);
    }
  }
}

template <class T, class... Enclosing>
void add_json_members(const std::string& parent, std::vector<SchemaField>& fields) {
  boost::mp11::mp_for_each<skerry::internal::JsonMembers<T>>([&](auto descriptor) {
    namespace mapping = skerry::internal;
    using D = decltype(descriptor);
    add_json_field<mapping::SchemaType<T, D>, T, Enclosing...>(
        json_field(parent, mapping::kJsonKey<T, D>, mapping::is_required_member<T, D>()), fields);
  });
}

template <class T>
EventSchema describe_event(std::string type) {
  EventSchema schema{.type = std::move(type), .format = "protobuf"};
  if constexpr (skerry::internal::DescribedStruct<T>) {
    schema.format = "json";
    if constexpr (!skerry::internal::Converted<T>) {
      add_json_members<T>("", schema.fields);
    } else {
      schema.fields = describe_event<skerry::internal::Encoded<T>>({}).fields;
    }
  } else if constexpr (requires { protobuf_fields(*T::descriptor()); }) {
    schema.fields = protobuf_fields(*T::descriptor());
  }
  return schema;
}

}  // namespace skerry::events::internal
