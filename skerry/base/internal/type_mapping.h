// SPDX-License-Identifier: Apache-2.0
//
// Classifies the types that JSON, SQL, parameters and schemas map, and gives times and durations their text forms.
#pragma once

#include <boost/describe/enumerators.hpp>
#include <boost/describe/members.hpp>
#include <boost/describe/modifiers.hpp>
#include <boost/mp11/algorithm.hpp>

#include <array>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

#include "skerry/base/internal/whole_description.h"
#include "skerry/base/result.h"

namespace skerry::internal {

template <class T>
concept JsonInteger = std::integral<T> && !std::same_as<T, bool> && !std::same_as<T, char> && !std::same_as<T, wchar_t>;
template <class T>
concept DescribedEnum = std::is_enum_v<T> && boost::describe::has_describe_enumerators<T>::value;
template <class T>
concept DescribedStruct = std::is_class_v<T> && boost::describe::has_describe_members<T>::value;

template <class T>
constexpr bool kIsOptional = false;
template <class T>
constexpr bool kIsOptional<std::optional<T>> = true;
/// Specialized in skerry/base/patch.h.
template <class T>
constexpr bool kIsPatch = false;
template <class T>
constexpr bool kIsVector = false;
template <class T, class A>
constexpr bool kIsVector<std::vector<T, A>> = true;
template <class T>
constexpr bool kIsSet = false;
template <class T, class C, class A>
constexpr bool kIsSet<std::set<T, C, A>> = true;
template <class T, class H, class E, class A>
constexpr bool kIsSet<std::unordered_set<T, H, E, A>> = true;
template <class T>
constexpr bool kIsStringMap = false;
template <class T, class C, class A>
constexpr bool kIsStringMap<std::map<std::string, T, C, A>> = true;
template <class T, class H, class E, class A>
constexpr bool kIsStringMap<std::unordered_map<std::string, T, H, E, A>> = true;

template <class T>
concept Nullable = kIsOptional<T> || kIsPatch<T>;
template <class T>
concept Sequence = kIsVector<T> || kIsSet<T>;

/// The descriptors of T's members, as an mp_list.
template <class T>
using JsonMembers = boost::mp11::mp_rename<
    boost::describe::describe_members<T, boost::describe::mod_public | boost::describe::mod_inherited>,
    boost::mp11::mp_list>;
template <class T, class Descriptor>
using MemberType = std::remove_cvref_t<decltype(std::declval<T&>().*Descriptor::pointer)>;

/// A member's name without the underscore that follows a keyword of C++.
constexpr std::string_view json_key(std::string_view member) {
  if (member.ends_with('_')) member.remove_suffix(1);
  return member;
}

template <class E>
constexpr auto enumerator_names() {
  return []<class... D>(boost::mp11::mp_list<D...>) {
    return std::array<const char*, sizeof...(D)>{D::name...};
  }(boost::mp11::mp_rename<boost::describe::describe_enumerators<E>, boost::mp11::mp_list>{});
}
template <class E>
constexpr auto enumerator_values() {
  return []<class... D>(boost::mp11::mp_list<D...>) {
    return std::array<E, sizeof...(D)>{D::value...};
  }(boost::mp11::mp_rename<boost::describe::describe_enumerators<E>, boost::mp11::mp_list>{});
}
/// "round_robin" for kRoundRobin.
std::string enumerator_text(std::string_view name);

/// skerry/base/model.h connects this to skerry::Mapping, a name that older programs may use for a type of their own.
template <class T>
struct OwnMapping {};
/// The library's mappings to JSON, with the members of skerry::Mapping. A program's mapping or description wins.
template <class T>
struct StandardMapping {};

template <class T>
concept HasOwnMapping = requires(const T& value) { OwnMapping<T>::encode(value); };
/// A type that is converted to another, its Encoded form.
template <class T>
concept Converted =
    HasOwnMapping<T> || (requires(const T& value) { StandardMapping<T>::encode(value); } && !DescribedStruct<T>);
template <class T>
using MappingOf = std::conditional_t<HasOwnMapping<T>, OwnMapping<T>, StandardMapping<T>>;
template <class T>
using Encoded = std::remove_cvref_t<decltype(MappingOf<T>::encode(std::declval<const T&>()))>;
template <class T>
concept Decodable = requires(Encoded<T> encoded) { MappingOf<T>::decode(std::move(encoded)); };

/// Whether T is a Decimal in JSON, or null.
template <class T>
constexpr bool is_decimal() {
  if constexpr (Converted<T>) {
    return requires { typename MappingOf<T>::IsDecimal; } || is_decimal<Encoded<T>>();
  } else if constexpr (Nullable<T>) {
    return is_decimal<typename T::value_type>();
  } else {
    return false;
  }
}

/// A value that is a string in JSON without being one in C++.
template <class T>
concept HasValueText = !std::convertible_to<const T&, std::string_view> &&
                       ((Converted<T> && std::same_as<Encoded<T>, std::string>) || (!Converted<T> && DescribedEnum<T>));

template <HasValueText T>
std::string text_of_value(const T& value) {
  if constexpr (Converted<T>) {
    return MappingOf<T>::encode(value);
  } else {
    constexpr auto kValues = enumerator_values<T>();
    for (std::size_t i = 0; i < kValues.size(); ++i) {
      if (kValues[i] == value) return enumerator_text(enumerator_names<T>()[i]);
    }
    return std::to_string(static_cast<std::int64_t>(value));
  }
}

const char* unreadable_ticks(std::int64_t ticks, std::int64_t ticks_per_second);
std::string time_to_text(std::int64_t ticks, std::int64_t ticks_per_second);
Result<std::int64_t> time_from_text(std::string_view text, std::int64_t ticks_per_second);
std::string duration_to_text(std::int64_t ticks, std::chrono::nanoseconds tick);
Result<std::int64_t> duration_from_text(std::string_view text, std::chrono::nanoseconds tick, std::int64_t max_ticks);

template <std::intmax_t kPerSecond>
  requires(kPerSecond == 1 || kPerSecond == 1'000 || kPerSecond == 1'000'000 || kPerSecond == 1'000'000'000)
struct StandardMapping<std::chrono::sys_time<std::chrono::duration<std::int64_t, std::ratio<1, kPerSecond>>>> {
  using Duration = std::chrono::duration<std::int64_t, std::ratio<1, kPerSecond>>;
  using Time = std::chrono::sys_time<Duration>;
  static constexpr std::string_view kFormat = "date-time";
  static const char* unreadable(Time time) { return unreadable_ticks(time.time_since_epoch().count(), kPerSecond); }
  static std::string encode(Time time) { return time_to_text(time.time_since_epoch().count(), kPerSecond); }
  static Result<Time> decode(std::string_view text) {
    auto ticks = time_from_text(text, kPerSecond);
    if (!ticks) return fail(std::move(ticks));
    return Time(Duration(*ticks));
  }
};

template <>
struct StandardMapping<std::chrono::year_month_day> {
  static constexpr std::string_view kFormat = "date";
  using HasInvalidDefault = void;
  /// Describes a value that decode() would refuse, and is null for any other.
  static const char* unreadable(std::chrono::year_month_day date);
  static std::string encode(std::chrono::year_month_day date);
  static Result<std::chrono::year_month_day> decode(std::string_view text);
};

template <>
struct StandardMapping<std::chrono::sys_days> : StandardMapping<std::chrono::year_month_day> {
  static const char* unreadable(std::chrono::sys_days day);
  static std::string encode(std::chrono::sys_days day);
  static Result<std::chrono::sys_days> decode(std::string_view text);
};

template <std::signed_integral Count, class Period>
  requires std::convertible_to<std::chrono::duration<Count, Period>, std::chrono::nanoseconds>
struct StandardMapping<std::chrono::duration<Count, Period>> {
  using Duration = std::chrono::duration<Count, Period>;
  // JSON Schema's "duration" is that of ISO 8601.
  static constexpr std::string_view kFormat = "time-span";
  static constexpr std::string_view kPattern = R"(-?([0-9]+(\.[0-9]+)?(ns|us|ms|s|m|h|d))+)";
  static std::string encode(Duration duration) { return duration_to_text(duration.count(), Duration(1)); }
  static Result<Duration> decode(std::string_view text) {
    auto ticks = duration_from_text(text, Duration(1), std::numeric_limits<Count>::max());
    if (!ticks) return fail(std::move(ticks));
    return Duration(static_cast<Count>(*ticks));
  }
};

}  // namespace skerry::internal
