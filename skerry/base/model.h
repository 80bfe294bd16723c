// SPDX-License-Identifier: Apache-2.0
//
// Everything for a struct that serves JSON, SQL, parameters, OpenAPI, configuration and events: value types, Patch,
// rules, and Mapping for your own types. See docs/build/models.md. Its names are short and common, so a program gets
// them only if it includes this header.
//
//   struct Article {
//     Uuid id;
//     Timestamp created_at;
//     std::optional<Date> due;
//   };
//   BOOST_DESCRIBE_STRUCT(Article, (), (id, created_at, due))
//
// A time follows RFC 3339 and needs a zone. It is rounded down to the precision of its type and written in UTC. JSON
// has the years 1 to 9999, and writing a time outside them is a panic. Only min() and max() come back: they are written
// as the first and last nanosecond of those years, and for std::chrono::sys_days as "-infinity" and "infinity".
//
// A duration is written in seconds, and read with ns, us, ms, s, m, h and d, as in "1h30m". Each capital of an
// enumerator starts a word, so write kHttpError rather than kHTTPError.
//
// A member of an unmapped type fails the build when code is generated, so an editor does not show the error. So does a
// member or base of an aggregate that its description lacks, unless `static constexpr int kUnmappedMembers` counts it.
// A template has BOOST_DESCRIBE_CLASS inside; OpenAPI names Listing<Article> "ListingArticle".
#pragma once

#include <fmt/format.h>

#include <chrono>
#include <concepts>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "skerry/base/clock.h"
#include "skerry/base/internal/value_types.h"
#include "skerry/base/json.h"
#include "skerry/base/keyed.h"
#include "skerry/base/patch.h"
#include "skerry/base/rules.h"

namespace skerry {

/// Binary data in the string `bytes`. Base64 in JSON.
using sql::Blob;
/// An exact number in the string `text`, which compares and calculates. A string in JSON: "19.90".
using sql::Decimal;
/// A time of the system clock, in microseconds: "2026-01-31T12:00:00.000000Z".
using sql::Timestamp;
/// Made by Uuid::v7(), which sorts by time, Uuid::random() or Uuid::parse(text). Has to_string().
using sql::Uuid;
/// A day of the calendar: "2026-01-31".
using Date = std::chrono::year_month_day;

/// system_now() as a Timestamp.
inline Timestamp timestamp_now() { return std::chrono::floor<Timestamp::duration>(system_now()); }

/// The string that JSON has for a time, a date, a duration, a described enum or another value type. A log field takes
/// these types as they are, and fmt takes those that Skerry defines.
template <internal::HasValueText T>
std::string value_text(const T& value) {
  return internal::text_of_value(value);
}

/// Like std::hash, which takes the value types that Skerry defines, but also for times, dates and durations.
struct ValueHash {
  template <class T>
  std::size_t operator()(const T& value) const {
    if constexpr (std::default_initializable<std::hash<T>>) {
      return std::hash<T>()(value);
    } else {
      return std::hash<std::string>()(value_text(value));
    }
  }
};

/// Specialize Mapping, before T is first used, to represent T everywhere as a type R that is already mapped. It needs
/// `static R encode(const T&)` and, to read T, `static Result<T> decode(R)` and a default constructor. For a string,
/// the optional string_views `kFormat` and `kPattern` tell schemas what decode accepts. In SQL, an sql::Codec wins.
template <class T>
struct Mapping {};

namespace internal {
template <class T>
  requires requires(const T& value) { Mapping<T>::encode(value); }
struct OwnMapping<T> : Mapping<T> {};

template <class T>
inline constexpr bool kIsOwnValueType = std::same_as<T, Blob> || std::same_as<T, Decimal> || std::same_as<T, Uuid>;
template <class T>
concept OwnValueType = kIsOwnValueType<T>;
}  // namespace internal

}  // namespace skerry

// These are partial specializations, so that those of a program win.

template <skerry::internal::OwnValueType T>
struct std::hash<T> {  // NOLINT(bugprone-std-namespace-modification,cert-dcl58-cpp): T is one of Skerry's types
  std::size_t operator()(const T& value) const {
    if constexpr (requires { skerry::internal::hash_of(value); }) {
      return skerry::internal::hash_of(value);
    } else {
      return std::hash<std::string>()(skerry::value_text(value));
    }
  }
};

template <skerry::internal::OwnValueType T>
  requires(skerry::internal::HasValueText<T> && !requires(const T& value) { format_as(value); })
struct fmt::formatter<T, char> : fmt::formatter<fmt::string_view> {
  auto format(const T& value, fmt::format_context& context) const {
    if constexpr (kIsDecimal) {
      if (places_ >= 0) return fmt::formatter<fmt::string_view>::format(value.rounded(places_).text, context);
    }
    return fmt::formatter<fmt::string_view>::format(skerry::value_text(value), context);
  }

  /// For a Decimal, {:.2} and {:.2f} round to two places. A string's precision would cut off digits.
  constexpr auto parse(fmt::format_parse_context& context) {
    std::string_view spec(context.begin(), context.end());
    spec = spec.substr(0, spec.find('}'));
    // A point before the alignment is the fill.
    const std::size_t point = spec.find('.', spec.find_first_of("<>^") + 1);
    if (!kIsDecimal || point == std::string_view::npos) return fmt::formatter<fmt::string_view>::parse(context);
    const std::string_view digits = spec.substr(point + 1, spec.size() - point - (spec.ends_with('f') ? 2 : 1));
    if (digits.empty() || digits.size() > 3 || digits.find_first_not_of("0123456789") != std::string_view::npos)
      return context.begin() + point;  // fmt refuses what is left unread
    places_ = 0;
    for (const char digit : digits) places_ = (places_ * 10) + (digit - '0');
    fmt::format_parse_context layout(spec.substr(0, point));
    fmt::formatter<fmt::string_view>::parse(layout);
    return context.begin() + spec.size();
  }

 private:
  static constexpr bool kIsDecimal = std::same_as<T, skerry::Decimal>;
  int places_ = -1;
};
