// SPDX-License-Identifier: Apache-2.0
//
// Value is the content of a column or of a `?` parameter. You rarely need to name it, because Database and Transaction
// convert plain C++ arguments.
//
//   co_await db.execute("insert into files values (?, ?, ?)", name, 12, Blob{bytes});
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "skerry/base/internal/value_types.h"

namespace skerry::sql {

/// NULL, an integer, a real, text in UTF-8, or bytes: SQLite's storage classes
/// (https://www.sqlite.org/datatype3.html). Every other type is represented by one of these; see Codec.
using Value = std::variant<std::monostate, std::int64_t, double, std::string, Blob>;

/// Specialize Codec to use T as a parameter and column type. It needs `static Value encode(const T&)` and
/// `static Result<T> decode(const Value&)`. PostgreSQL exchanges types that Value lacks in their text form.
template <class T>
struct Codec {};

namespace internal {

template <class T>
concept HasCodec = requires(const T& value) { Codec<T>::encode(value); };

/// For types without a Codec (skerry/sql/types.h). It is a template of its own, so that it never competes with a
/// program's specializations of Codec.
template <class T>
struct DefaultCodec {};
template <class T>
concept HasDefaultCodec = !HasCodec<T> && requires(const T& value) { DefaultCodec<T>::encode(value); };

template <class T>
concept IsList = std::same_as<T, typename Codec<T>::List> && requires(const T& list) { Codec<T>::encode_list(list); };

/// An integer type whose whole range fits SQLite's signed 64-bit integers.
template <class T>
concept BindableInteger = std::integral<T> && (std::signed_integral<T> || sizeof(T) < sizeof(std::int64_t));

template <BindableInteger T>
Value to_value(T number) {
  return static_cast<std::int64_t>(number);
}
template <std::floating_point T>
Value to_value(T number) {
  return static_cast<double>(number);
}
inline Value to_value(std::string text) { return text; }
inline Value to_value(std::string_view text) { return std::string(text); }
inline Value to_value(const char* text) { return std::string(text); }
inline Value to_value(Blob blob) { return blob; }
inline Value to_value(std::nullptr_t) { return std::monostate(); }
inline Value to_value(std::nullopt_t) { return std::monostate(); }
inline Value to_value(Value value) { return value; }
template <class T>
Value to_value(std::optional<T> value);

/// What a Value does not say about the C++ type that it came from.
struct ArgumentType {
  /// kEscapedList is an array of strings that have backslashes.
  enum class Kind : std::int64_t { kPlain, kBool, kDecimal, kUuid, kTimestamp, kDate, kDuration, kEscapedList };
  Kind kind = Kind::kPlain;
  /// A duration's unit, as a fraction of a second.
  std::int64_t numerator = 1, denominator = 1;
  friend bool operator==(const ArgumentType&, const ArgumentType&) = default;
};

/// A program's own Codec or Mapping for a standard type decides alone what that type means.
template <class T>
constexpr ArgumentType argument_type() {
  using enum ArgumentType::Kind;
  if constexpr (std::same_as<T, Decimal>) return {kDecimal};
  if constexpr (std::same_as<T, Uuid>) return {kUuid};
  if constexpr (std::same_as<T, Timestamp> || requires { Codec<T>::kIsTimestamp; }) return {kTimestamp};
  if constexpr (!HasCodec<T> && !skerry::internal::HasOwnMapping<T>) {
    if constexpr (std::same_as<T, bool>) return {kBool};
    if constexpr (std::same_as<T, std::chrono::year_month_day>) return {kDate};
    if constexpr (requires { typename DefaultCodec<T>::Duration; }) return {kDuration, T::period::num, T::period::den};
  }
  return {};
}

/// The value in a form that carries its type to an engine.
Value with_type(Value value, ArgumentType type);
/// Undoes with_type(), except for lists.
std::vector<Value> without_types(std::vector<Value> arguments);

template <class T>
Value to_parameter(T&& argument);

template <class T>
Value encode_argument(T&& argument) {
  if constexpr (IsList<std::remove_cvref_t<T>>) {
    return Codec<std::remove_cvref_t<T>>::encode_list(argument);
  } else if constexpr (HasCodec<std::remove_cvref_t<T>>) {
    return Codec<std::remove_cvref_t<T>>::encode(argument);
  } else if constexpr (skerry::internal::HasOwnMapping<std::remove_cvref_t<T>>) {
    return internal::to_parameter(skerry::internal::OwnMapping<std::remove_cvref_t<T>>::encode(argument));
  } else if constexpr (requires { internal::to_value(std::forward<T>(argument)); }) {
    return internal::to_value(std::forward<T>(argument));
  } else if constexpr (HasDefaultCodec<std::remove_cvref_t<T>>) {
    return DefaultCodec<std::remove_cvref_t<T>>::encode(argument);
  } else {
    static_assert(sizeof(T) == 0, "unsupported SQL parameter type; convert it to int64_t, double, a string or Blob");
    std::unreachable();
  }
}

template <class T>
Value to_parameter(T&& argument) {
  constexpr ArgumentType kType = argument_type<std::remove_cvref_t<T>>();
  if constexpr (kType.kind == ArgumentType::Kind::kPlain) {
    return internal::encode_argument(std::forward<T>(argument));
  } else {
    return with_type(internal::encode_argument(std::forward<T>(argument)), kType);
  }
}

template <class T>
Value to_value(std::optional<T> value) {
  if (!value) return std::monostate();
  return internal::to_parameter(*std::move(value));
}

template <class... Args>
std::vector<Value> to_parameters(Args&&... arguments) {
  std::vector<Value> list;
  list.reserve(sizeof...(Args));
  (list.push_back(internal::to_parameter(std::forward<Args>(arguments))), ...);
  return list;
}

}  // namespace internal

/// Converts the arguments to a list of values, for calls such as Transaction::execute_each. The value of a
/// std::vector, bool, duration, decimal, time, date or UUID keeps its type, and is only for this process to pass to a
/// statement. Codec::encode gives its portable form.
template <class... Args>
std::vector<Value> values(Args&&... arguments) {
  return internal::to_parameters(std::forward<Args>(arguments)...);
}

}  // namespace skerry::sql
