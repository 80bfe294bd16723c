// SPDX-License-Identifier: Apache-2.0
//
// The project file is read with every scalar as a string, so that 1.10 stays "1.10". This gives numbers and booleans
// their types back, where a struct asks for them.
#pragma once

#include <boost/json/value.hpp>

#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include "skerry/base/json.h"

namespace skerry::gateway::internal {

/// Leaves what does not fit T, for from_json() to report.
template <class T>
void restore_types(boost::json::value& value) {
  namespace mapping = skerry::internal;
  if constexpr (mapping::Converted<T>) {
    restore_types<mapping::Encoded<T>>(value);
  } else if constexpr (mapping::Nullable<T>) {
    restore_types<typename T::value_type>(value);
  } else if constexpr (mapping::kIsVector<T>) {
    if (!value.is_array()) return;
    for (boost::json::value& element : value.get_array()) restore_types<typename T::value_type>(element);
  } else if constexpr (mapping::kIsStringMap<T>) {
    if (!value.is_object()) return;
    for (auto& entry : value.get_object()) restore_types<typename T::mapped_type>(entry.value());
  } else if constexpr (mapping::TaggedUnion<T>) {
    using Tags = mapping::UnionTags<T>;
    const boost::json::value* tag = value.is_object() ? value.get_object().if_contains(Tags::kKey) : nullptr;
    if (tag == nullptr || !tag->is_string()) return;
    boost::mp11::mp_for_each<boost::mp11::mp_iota_c<Tags::kTaggedCount>>([&](auto index) {
      if (tag->get_string() == Tags::kTags[index].value) restore_types<std::variant_alternative_t<index, T>>(value);
    });
  } else if constexpr (mapping::DescribedStruct<T>) {
    if (!value.is_object()) return;
    boost::mp11::mp_for_each<mapping::JsonMembers<T>>([&](auto member) {
      if (boost::json::value* field = value.get_object().if_contains(mapping::kJsonKey<T, decltype(member)>))
        restore_types<std::remove_cvref_t<decltype(std::declval<T&>().*member.pointer)>>(*field);
    });
  } else if constexpr (!mapping::DescribedEnum<T> && !std::is_same_v<T, std::string>) {
    if (!value.is_string()) return;
    if (Result<boost::json::value> parsed = parse_json_value(value.get_string())) value = *std::move(parsed);
  }
}

}  // namespace skerry::gateway::internal
