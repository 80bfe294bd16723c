// SPDX-License-Identifier: Apache-2.0
//
// Parses name-value pairs (path variables, a query or a form) into a described struct. The pairs are converted to JSON
// of the fields' types, so that skerry/base/json.h handles type checks, required fields, validation and error messages.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::http::internal {

using Parameters = std::vector<std::pair<std::string, std::string>>;

struct ParameterField {
  std::string_view name;
  /// The value is a string; otherwise it is parsed as a number or boolean.
  bool is_text = false;
  /// An empty string is a value rather than a missing field.
  bool may_be_empty = false;
  /// Takes all values with this name, not only the first.
  bool is_list = false;
  bool is_optional = false;
  bool is_supported = true;
};

// A short compile error, like that of skerry/base/json_mapping.h.
template <auto kMember>
[[gnu::error("this member cannot be a parameter: use a type that maps to a string, number or bool, or a list of them"),
  gnu::noinline]] void
unmapped_member() noexcept {
  SKERRY_CHECK(false, "a member cannot be a parameter");
}

template <class T>
constexpr ParameterField parameter_field(std::string_view name) {
  if constexpr (skerry::internal::Converted<T>) {
    ParameterField field = parameter_field<skerry::internal::Encoded<T>>(name);
    field.may_be_empty = false;
    return field;
  } else if constexpr (skerry::internal::Nullable<T>) {
    ParameterField field = parameter_field<typename T::value_type>(name);
    field.is_optional = true;
    return field;
  } else if constexpr (skerry::internal::Sequence<T>) {
    ParameterField field = parameter_field<typename T::value_type>(name);
    field.is_list = true;
    return field;
  } else if constexpr (std::is_same_v<T, std::string>) {
    return {.name = name, .is_text = true, .may_be_empty = true};
  } else if constexpr (skerry::internal::DescribedEnum<T>) {
    return {.name = name, .is_text = true};
  } else {
    return {.name = name, .is_supported = std::is_arithmetic_v<T>};
  }
}

template <class T>
constexpr auto parameter_fields() {
  static_assert(skerry::internal::DescribedStruct<T>,
                "parameters must be parsed into a struct with a BOOST_DESCRIBE_STRUCT line");
  return []<class... D>(boost::mp11::mp_list<D...>) {
    return std::array<ParameterField, sizeof...(D)>{
        parameter_field<skerry::internal::MemberType<T, D>>(skerry::internal::kJsonKey<T, D>)...};
  }(skerry::internal::JsonMembers<T>{});
}

Result<> read_parameters(const Parameters& parameters, std::span<const ParameterField> fields,
                         skerry::internal::JsonVisitor read);

/// Fails with INVALID_ARGUMENT naming the field, like parse_json. An empty string counts as a value only for
/// std::string, because browsers send blank fields that way.
template <class T>
Result<T> parse_parameters(const Parameters& parameters) {
  static constexpr auto kFields = parameter_fields<T>();
  T out{};
  if constexpr (constexpr auto kBad = std::ranges::find(kFields, false, &ParameterField::is_supported);
                kBad != kFields.end()) {
    unmapped_member<boost::mp11::mp_at_c<skerry::internal::JsonMembers<T>, kBad - kFields.begin()>::pointer>();
  } else {
    const auto map = [&out](const skerry::internal::JsonPlace& root) { return skerry::internal::read_json(root, out); };
    Result<> read = read_parameters(parameters, kFields, map);
    if (!read) return fail(std::move(read));
  }
  return out;
}

}  // namespace skerry::http::internal
