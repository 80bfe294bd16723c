// SPDX-License-Identifier: Apache-2.0
//
// Timestamps, exact decimals, UUIDs and arrays as parameters and columns. PostgreSQL has a column type for each; on
// SQLite, store them in text columns. For JSON, see skerry/sql/json.h.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/sql/row.h"

namespace skerry::sql {

/// For timestamptz, timestamp (taken as UTC) and date columns. SQLite sorts the years 0 to 9999. min() and max() are
/// -infinity and infinity. Every other time point of the system clock works too, and is rounded down.
using Timestamp = std::chrono::sys_time<std::chrono::microseconds>;

/// A numeric with all its digits, such as "19.90". On SQLite, compare and sort it with `collate decimal`.
struct Decimal {
  std::string text;
  friend bool operator==(const Decimal&, const Decimal&) = default;
};

struct Uuid {
  std::array<std::uint8_t, 16> bytes = {};

  /// Returns a version 4 UUID. Like the IDs of skerry/base/ids.h, it is not suitable as a secret.
  static Uuid random();
  /// Parses the form with four hyphens, in either case. Fails with INVALID_ARGUMENT.
  static Result<Uuid> parse(std::string_view text);
  std::string to_string() const;
  friend auto operator<=>(const Uuid&, const Uuid&) = default;
};

template <>
struct Codec<Decimal> {
  static Value encode(const Decimal& number) { return number.text; }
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

}  // namespace skerry::sql
