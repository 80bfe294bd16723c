// SPDX-License-Identifier: Apache-2.0
//
// json_schema<T>() describes a configuration struct as a JSON Schema (draft 2020-12). Services publish it, and Store
// checks each document against it. A document is a layer over the defaults, so only the elements of arrays have
// required fields. The fields in `kSecretFields` are marked "writeOnly", and Store accepts them only encrypted.
//
//   struct MailConfig {
//     std::uint16_t port = 587;
//     std::string password;
//     static constexpr std::array<std::string_view, 1> kSecretFields{"password"};
//   };
//   BOOST_DESCRIBE_STRUCT(MailConfig, (), (port, password))
//
//   std::string schema = config::json_schema<MailConfig>();
#pragma once

#include <algorithm>
#include <cstddef>
#include <limits>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::config {
namespace internal {

/// Structs that are nested deeper, such as those that contain themselves, are not described.
inline constexpr std::size_t kMaxSchemaDepth = 8;

struct SchemaPlace {
  std::size_t depth = 0;
  bool in_array = false;
  bool nullable = false;
  skerry::internal::Constraints constraints = {};
};

inline void write_schema_type(JsonWriter& out, std::string_view type, const SchemaPlace& place) {
  if (place.nullable) {
    out.key("type").begin_array().value(type).value("null").end_array();
  } else {
    out.key("type").value(type);
  }
  write_constraints(out, place.constraints, type);
}

template <class T>
consteval bool secret_fields_exist() {
  if constexpr (requires { T::kSecretFields; }) {
    for (const std::string_view secret : T::kSecretFields) {
      if (std::ranges::count(skerry::internal::json_keys<T>(), secret) == 0) return false;
    }
  }
  return true;
}

template <class T>
void write_schema(JsonWriter& out, SchemaPlace place);

template <class T>
void write_struct_schema(JsonWriter& out, const SchemaPlace& place) {
  static_assert(secret_fields_exist<T>(), "kSecretFields names a field that BOOST_DESCRIBE_STRUCT does not list");
  write_schema_type(out, "object", place);
  if (place.depth == kMaxSchemaDepth) return;
  std::vector<std::string_view> required;
  if constexpr (requires { T::kRequiredFields; }) {
    for (const std::string_view key : T::kRequiredFields) required.push_back(key);
  }
  out.key("properties").begin_object();
  if constexpr (skerry::internal::Tagged<T>) {
    out.key(T::kJsonTag.key).begin_object().key("enum").begin_array().value(T::kJsonTag.value).end_array().end_object();
  }
  boost::mp11::mp_for_each<skerry::internal::JsonMembers<T>>([&](auto descriptor) {
    using D = decltype(descriptor);
    const std::string_view key = skerry::internal::kJsonKey<T, D>;
    if (skerry::internal::is_required_input<T, D>() && !skerry::internal::is_required<T>(key)) required.push_back(key);
    SchemaPlace member{.depth = place.depth + 1, .in_array = place.in_array};
    if constexpr (skerry::internal::HasRule<T, D>) member.constraints = skerry::internal::kRuleOf<T, D>.constraints;
    write_schema<skerry::internal::SchemaType<T, D>>(out.key(key).begin_object(), member);
    if constexpr (requires { T::kSecretFields; }) {
      if (std::ranges::count(T::kSecretFields, key) > 0) out.key("writeOnly").value(true);
    }
    out.end_object();
  });
  out.end_object().key("additionalProperties").value(false);
  if (!place.in_array || required.empty()) return;
  out.key("required").begin_array();
  for (const std::string_view key : required) out.value(key);
  out.end_array();
}

/// Writes the keywords for T into the open object.
template <class T>
void write_schema(JsonWriter& out, SchemaPlace place) {
  [[maybe_unused]] skerry::internal::Constraints& limits = place.constraints;
  if constexpr (skerry::internal::Converted<T>) {
    limits.describe<skerry::internal::MappingOf<T>>();
    if (!skerry::internal::is_checked_format(limits.format)) limits.format = {};
    write_schema<skerry::internal::Encoded<T>>(out, place);
  } else if constexpr (skerry::internal::Nullable<T>) {
    place.nullable = !limits.refuses_null;
    write_schema<typename T::value_type>(out, place);
  } else if constexpr (std::is_same_v<T, bool>) {
    write_schema_type(out, "boolean", place);
  } else if constexpr (skerry::internal::JsonInteger<T>) {
    constexpr auto kMin = static_cast<long double>(std::numeric_limits<T>::min());
    constexpr auto kMax = static_cast<long double>(std::numeric_limits<T>::max());
    limits.minimum = std::max(limits.minimum.value_or(kMin), kMin);
    limits.maximum = std::min(limits.maximum.value_or(kMax), kMax);
    write_schema_type(out, "integer", place);
  } else if constexpr (std::is_floating_point_v<T>) {
    write_schema_type(out, "number", place);
  } else if constexpr (std::is_same_v<T, std::string>) {
    write_schema_type(out, "string", place);
  } else if constexpr (skerry::internal::DescribedEnum<T>) {
    write_schema_type(out, "string", place);
    out.key("enum").begin_array();
    for (const char* name : skerry::internal::enumerator_names<T>()) skerry::internal::write_enumerator(out, name);
    if (place.nullable) out.null();
    out.end_array();
  } else if constexpr (skerry::internal::Sequence<T>) {
    write_schema_type(out, "array", place);
    if (skerry::internal::kIsSet<T>) out.key("uniqueItems").value(true);
    write_schema<typename T::value_type>(
        out.key("items").begin_object(),
        {.depth = place.depth, .in_array = true, .constraints = limits.for_elements()});
    out.end_object();
  } else if constexpr (skerry::internal::kIsStringMap<T>) {
    if (!place.in_array) limits.min_items.reset();  // lower layers add entries
    write_schema_type(out, "object", place);
    place.nullable = false;
    limits = limits.for_elements();
    write_schema<typename T::mapped_type>(out.key("additionalProperties").begin_object(), place);
    out.end_object();
  } else if constexpr (skerry::internal::DescribedStruct<T>) {
    write_struct_schema<T>(out, place);
  } else {
    static_assert(!skerry::internal::TaggedUnion<T>,
                  "the layers of a configuration would mix the structs of a tagged union; use an optional for each");
  }
}

}  // namespace internal

/// Returns the schema as JSON text. It holds no default values, which may be secrets, and none of the conditions that
/// T::validate() and check() test.
template <class T>
std::string json_schema() {
  JsonWriter out;
  out.begin_object().key("$schema").value("https://json-schema.org/draft/2020-12/schema");
  internal::write_schema<T>(out, {});
  out.end_object();
  return std::move(out).text();
}

}  // namespace skerry::config
