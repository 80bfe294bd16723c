// SPDX-License-Identifier: Apache-2.0
//
// The Decimal of skerry/base/model.h and skerry/sql/types.h; include one of those. docs/build/models.md explains it.
#pragma once

#include <compare>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/base/internal/type_mapping.h"
#include "skerry/base/result.h"

namespace skerry {
class JsonWriter;
}

namespace skerry::sql {

/// An exact number with all its digits, such as "19.90". On SQLite, compare and sort it with `collate decimal`.
/// It is read with at most 131,072 digits before the point and 16,383 after it. A boost::json::value or a configuration
/// holds a number as a double, so write a string there.
///
/// +, - and * are exact, and also take integers. They panic if an operand is unset or no number, or if it or the result
/// has more than kMaxDigits; the rule precision() keeps such input out.
struct Decimal {
  static constexpr int kMaxDigits = 1000;

  enum class Rounding : std::uint8_t {
    kHalfUp,    ///< To the nearest, and a half away from zero, as in SQL.
    kHalfEven,  ///< To the nearest, and a half to the even digit.
    kDown,      ///< Towards zero.
    kUp,        ///< Away from zero.
    kFloor,
    kCeiling,
  };

  /// A Decimal or an integer. Because of this conversion, an operator that a program declares itself always wins.
  class Operand {
   public:
    Operand(const Decimal& number) : text_(number.text) {}
    Operand(skerry::internal::JsonInteger auto number) : text_(std::to_string(number)) {}
    const std::string& text() const { return text_; }

   private:
    std::string text_;
  };

  std::string text;

  /// Parses digits with an optional minus sign and point. Fails with INVALID_ARGUMENT.
  static Result<Decimal> parse(std::string_view text);
  /// from_units(1990, 2) is 19.90.
  static Decimal from_units(std::int64_t units, int places);
  /// The opposite. Fails with OUT_OF_RANGE if the number has further places, or if the result does not fit.
  Result<std::int64_t> to_units(int places) const;
  /// The nearest double.
  double to_double() const;

  /// The result has exactly `places` digits behind the point, from 0 to kMaxDigits.
  Decimal rounded(int places, Rounding rounding = Rounding::kHalfUp) const;
  /// Rounds the exact quotient like rounded(). Fails with INVALID_ARGUMENT if the divisor is zero.
  Result<Decimal> divided_by(const Operand& divisor, int places, Rounding rounding = Rounding::kHalfUp) const;

  friend Decimal operator+(const Operand& a, const Operand& b) { return calculate(a, '+', b); }
  friend Decimal operator-(const Operand& a, const Operand& b) { return calculate(a, '-', b); }
  friend Decimal operator*(const Operand& a, const Operand& b) { return calculate(a, '*', b); }
  friend Decimal operator-(const Operand& a) { return calculate(0, '-', a); }
  friend Decimal& operator+=(Decimal& a, const Operand& b) { return a = calculate(a, '+', b); }
  friend Decimal& operator-=(Decimal& a, const Operand& b) { return a = calculate(a, '-', b); }
  friend Decimal& operator*=(Decimal& a, const Operand& b) { return a = calculate(a, '*', b); }

  /// By value, with PostgreSQL's places for -Infinity, Infinity and NaN. Panics if an operand is unset.
  friend std::strong_ordering operator<=>(const Operand& a, const Operand& b) { return compare(a, b); }
  friend bool operator==(const Operand& a, const Operand& b) { return has_same_value(a.text(), b.text()); }
  /// By value, so that 19.9 == 19.90.
  friend constexpr bool operator==(const Decimal& a, const Decimal& b) {
    return a.text == b.text || has_same_value(a.text, b.text);
  }

 private:
  static Decimal calculate(const Operand& a, char operation, const Operand& b);
  static std::strong_ordering compare(const Operand& a, const Operand& b);
  static bool has_same_value(std::string_view a, std::string_view b);
};

}  // namespace skerry::sql

namespace skerry::internal {

struct JsonPlace;

template <>
struct StandardMapping<sql::Decimal> {
  static constexpr std::string_view kFormat = "decimal";
  static constexpr std::string_view kPattern = R"(-?[0-9]+(\.[0-9]+)?)";
  using HasInvalidDefault = void;
  using IsDecimal = void;
  static const char* unreadable(const sql::Decimal& number);
  static const std::string& encode(const sql::Decimal& number) { return number.text; }
  static Result<sql::Decimal> decode(std::string text);
  /// Takes a string or a number.
  static Result<> read(const JsonPlace& place, sql::Decimal& out);
  static void write_number(const sql::Decimal& number, JsonWriter& out);
};

/// The same for equal values.
std::size_t hash_of(const sql::Decimal& number);

}  // namespace skerry::internal
