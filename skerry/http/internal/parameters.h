// SPDX-License-Identifier: Apache-2.0
//
// Parses name-value pairs (path variables, a query or a form) into a described struct. The pairs are converted to JSON
// of the fields' types, so that skerry/base/json.h handles type checks, required fields, validation and error messages.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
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
  bool is_flag = false;
  bool is_file = false;
  /// An optional string whose rules would refuse a blank field.
  bool wants_content = false;
};

inline constexpr std::string_view kEncodedFormType = "application/x-www-form-urlencoded";
inline constexpr std::string_view kMultipartFormType = "multipart/form-data";

constexpr std::string_view form_type(std::span<const ParameterField> fields) {
  return std::ranges::any_of(fields, &ParameterField::is_file) ? kMultipartFormType : kEncodedFormType;
}

/// Whether `name` is the field's with "[]" after it, as PHP's and JavaScript's clients send a list.
constexpr bool is_list_name(std::string_view name, const ParameterField& field) {
  return name.starts_with(field.name) && name.substr(field.name.size()) == "[]";
}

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
    field.is_file = field.is_file || requires { typename skerry::internal::MappingOf<T>::IsFile; };
    field.may_be_empty = field.is_file;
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
    return {.name = name, .is_supported = std::is_arithmetic_v<T>, .is_flag = std::is_same_v<T, bool>};
  }
}

constexpr bool wants_content(const skerry::internal::Constraints& limits) {
  return !limits.format.empty() || limits.min_length.value_or(0) > 0;
}

template <class T, class D>
constexpr ParameterField member_parameter() {
  namespace mapping = skerry::internal;
  ParameterField field = parameter_field<mapping::MemberType<T, D>>(mapping::kJsonKey<T, D>);
  if constexpr (mapping::HasRule<T, D> && std::is_same_v<mapping::MemberType<T, D>, std::optional<std::string>>) {
    field.wants_content = wants_content(mapping::kRuleOf<T, D>.constraints);
  }
  return field;
}

template <class T>
constexpr auto parameter_fields() {
  static_assert(skerry::internal::DescribedStruct<T>,
                "parameters must be parsed into a struct with a BOOST_DESCRIBE_STRUCT line");
  return []<class... D>(boost::mp11::mp_list<D...>) {
    return std::array<ParameterField, sizeof...(D)>{member_parameter<T, D>()...};
  }(skerry::internal::JsonMembers<T>{});
}

/// Fails if a field that is not a list has different values. Forms are exempt, since a checkbox is
/// often sent together with a hidden field of its name.
Result<> check_single_values(const Parameters& query, std::span<const ParameterField> fields);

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
