// SPDX-License-Identifier: Apache-2.0
//
// Timestamp, Decimal, Uuid (see skerry/base/model.h), dates, arrays and sets as parameters and columns. PostgreSQL has
// a column type for each; on SQLite, store them in text columns. A described enum is stored as its name, and a duration
// as a count of its unit, or as an interval. For JSON, see skerry/sql/json.h.
//
// SQLite refuses a write that would round a Decimal only if it was built with the pre-update hook, as Debian's is.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/sql/row.h"

namespace skerry::sql {

template <>
struct Codec<Decimal> {
  static Value encode(const Decimal& number);
  static Result<Decimal> decode(const Value& value);
};

template <>
struct Codec<Uuid> {
  static Value encode(const Uuid& id) { return id.to_string(); }
  static Result<Uuid> decode(const Value& value);
};

template <>
struct Codec<Timestamp> {
  static Value encode(Timestamp time);
  static Result<Timestamp> decode(const Value& value);
};

template <class Duration>
struct Codec<std::chrono::sys_time<Duration>> {
  using Time = std::chrono::sys_time<Duration>;
  static constexpr bool kIsTimestamp = true;

  static Value encode(Time time) {
    if (time == Time::min()) return Codec<Timestamp>::encode(Timestamp::min());
    if (time == Time::max()) return Codec<Timestamp>::encode(Timestamp::max());
    return Codec<Timestamp>::encode(std::chrono::floor<Timestamp::duration>(time));
  }
  static Result<Time> decode(const Value& value) {
    auto time = Codec<Timestamp>::decode(value);
    if (!time) return fail(std::move(time));
    if (*time == Timestamp::min()) return Time::min();
    if (*time == Timestamp::max()) return Time::max();
    if (std::chrono::duration<double>(std::chrono::abs(time->time_since_epoch())) >= Duration::max()) {
      return fail(Error::internal("the timestamp is out of range for the C++ type; use sql::Timestamp"));
    }
    return std::chrono::floor<Duration>(*time);
  }
};

namespace internal {

/// How to interpret the text form of a value.
enum class TextKind : std::uint8_t { kText, kInteger, kReal, kBlob, kArray };

template <class T>
inline constexpr TextKind kTextKind = std::integral<T> ? TextKind::kInteger : TextKind::kText;
template <>
inline constexpr TextKind kTextKind<double> = TextKind::kReal;
template <>
inline constexpr TextKind kTextKind<Blob> = TextKind::kBlob;
template <class T>
inline constexpr TextKind kTextKind<std::vector<T>> = TextKind::kArray;
template <class T>
inline constexpr TextKind kTextKind<std::optional<T>> = kTextKind<T>;
template <skerry::internal::HasOwnMapping T>
  requires(!HasCodec<T>)
inline constexpr TextKind kTextKind<T> = kTextKind<skerry::internal::Encoded<T>>;
template <HasDefaultCodec T>
  requires(!skerry::internal::HasOwnMapping<T> && requires { DefaultCodec<T>::kKind; })
inline constexpr TextKind kTextKind<T> = DefaultCodec<T>::kKind;

std::string format_array(const std::vector<Value>& elements, TextKind kind);
/// The array in a form that `in (?)` can tell from a string.
Value format_list(const std::vector<Value>& elements, TextKind kind);
Result<std::vector<Value>> parse_array(const Value& array, TextKind kind);

}  // namespace internal

/// An array, or the values of `in (?)`. Use std::optional elements for NULL, and nested vectors for several dimensions.
template <class T>
struct Codec<std::vector<T>> {
  using List = std::vector<T>;

  static Value encode(const List& list) { return internal::format_array(elements_of(list), internal::kTextKind<T>); }
  static Value encode_list(const List& list) {
    return internal::format_list(elements_of(list), internal::kTextKind<T>);
  }
  static Result<std::vector<T>> decode(const Value& value) {
    auto elements = internal::parse_array(value, internal::kTextKind<T>);
    if (!elements) return fail(std::move(elements));
    std::vector<T> list;
    list.reserve(elements->size());
    for (const Value& element : *elements) {
      auto converted = internal::value_as<T>(element);
      if (!converted) return fail(std::move(converted));
      list.push_back(*std::move(converted));
    }
    return list;
  }

 private:
  static std::vector<Value> elements_of(const List& list) {
    std::vector<Value> elements;
    elements.reserve(list.size());
    for (const T& element : list) elements.push_back(internal::to_parameter(element));
    return elements;
  }
};

namespace internal {

template <>
struct DefaultCodec<std::chrono::year_month_day> {
  static Value encode(std::chrono::year_month_day date);
  static Result<std::chrono::year_month_day> decode(const Value& value);
};

template <>
struct DefaultCodec<float> {
  static Value encode(float number) { return static_cast<double>(number); }
  static Result<float> decode(const Value& value);
};

/// From 2^63 on, the value is a Decimal.
Value encode_unsigned(std::uint64_t number);
Result<std::uint64_t> decode_unsigned(const Value& value);

template <std::unsigned_integral T>
  requires(sizeof(T) == sizeof(std::uint64_t))
struct DefaultCodec<T> {
  static Value encode(T number) { return encode_unsigned(number); }
  static Result<T> decode(const Value& value) { return decode_unsigned(value); }
};

/// Turns the text of an interval or a time into a count of the type's unit, and returns any other value unchanged.
Value count_of(const Value& value, ArgumentType type);

template <BindableInteger Count, class Period>
struct DefaultCodec<std::chrono::duration<Count, Period>> {
  using Duration = std::chrono::duration<Count, Period>;
  static constexpr TextKind kKind = TextKind::kInteger;
  static Value encode(Duration duration) { return internal::to_value(duration.count()); }
  static Result<Duration> decode(const Value& value) {
    auto count = value_as<Count>(count_of(value, argument_type<Duration>()));
    if (!count) return fail(std::move(count));
    return Duration(*count);
  }
};

struct Enumerator {
  const char* name;
  std::int64_t number;
};
Value encode_enum(std::span<const Enumerator> enumerators, std::int64_t number);
/// Also accepts an enumerator's number, which is how an unscoped enum is bound.
Result<std::int64_t> decode_enum(std::span<const Enumerator> enumerators, const Value& value);

template <template <class...> class List, class... D>
constexpr std::array<Enumerator, sizeof...(D)> enumerators_in(List<D...>) {
  return {Enumerator{D::name, static_cast<std::int64_t>(D::value)}...};
}

template <skerry::internal::DescribedEnum E>
struct DefaultCodec<E> {
  static constexpr auto kEnumerators = enumerators_in(boost::describe::describe_enumerators<E>());
  static Value encode(E choice) { return encode_enum(kEnumerators, static_cast<std::int64_t>(choice)); }
  static Result<E> decode(const Value& value) {
    auto number = decode_enum(kEnumerators, value);
    if (!number) return fail(std::move(number));
    return static_cast<E>(*number);
  }
};

template <class Set>
  requires skerry::internal::kIsSet<Set>
struct DefaultCodec<Set> {
  using List = std::vector<typename Set::value_type>;
  static constexpr TextKind kKind = TextKind::kArray;
  static Value encode(const Set& set) { return internal::to_parameter(List(set.begin(), set.end())); }
  static Result<Set> decode(const Value& value) {
    auto list = value_as<List>(value);
    if (!list) return fail(std::move(list));
    return Set(list->begin(), list->end());
  }
};

}  // namespace internal
}  // namespace skerry::sql
