// SPDX-License-Identifier: Apache-2.0
//
// The run-time shape of a described struct, for mapping environment variables: its fields, and whether a variable's
// text is taken literally (strings, enums) or parsed as JSON (everything else).
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::config::internal {

struct Schema {
  enum class Kind : std::uint8_t {
    kText,    ///< A string or a described enum: the text is taken literally.
    kJson,    ///< Numbers, booleans, arrays, maps and anything else: the text is a JSON document.
    kObject,  ///< A described struct: its fields have variables of their own.
  };
  Kind kind = Kind::kJson;
  /// For kObject: the fields, in the order in which they are described.
  std::vector<std::string_view> keys;
  std::vector<Schema> fields;
  /// The members' own names, from which variables take theirs.
  std::vector<std::string_view> names = {};
};

template <class T>
Schema schema_of() {
  if constexpr (skerry::internal::Converted<T>) {
    return schema_of<skerry::internal::Encoded<T>>();
  } else if constexpr (skerry::internal::Nullable<T>) {
    return schema_of<typename T::value_type>();
  } else if constexpr (skerry::internal::DescribedEnum<T> || std::is_same_v<T, std::string>) {
    return {.kind = Schema::Kind::kText, .keys = {}, .fields = {}};
  } else if constexpr (skerry::internal::DescribedStruct<T>) {
    Schema schema{.kind = Schema::Kind::kObject, .keys = {}, .fields = {}};
    boost::mp11::mp_for_each<skerry::internal::JsonMembers<T>>([&](auto descriptor) {
      schema.keys.push_back(skerry::internal::kJsonKey<T, decltype(descriptor)>);
      schema.names.push_back(skerry::internal::json_key(decltype(descriptor)::name));
      schema.fields.push_back(schema_of<std::remove_cvref_t<decltype(std::declval<T&>().*descriptor.pointer)>>());
    });
    return schema;
  } else {
    return {};
  }
}

}  // namespace skerry::config::internal
