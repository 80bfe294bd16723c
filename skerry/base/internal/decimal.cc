// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/decimal.h"

#include <boost/multiprecision/cpp_int.hpp>
#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <limits>
#include <optional>

#include "skerry/base/internal/decimal_text.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/value_panic.h"
#include "skerry/base/json_mapping.h"
#include "skerry/base/json_writer.h"

namespace skerry::sql {
namespace {

using skerry::internal::DecimalParts;
using skerry::internal::split_decimal;
using BigInteger =
    boost::multiprecision::number<boost::multiprecision::cpp_int_backend<>, boost::multiprecision::et_off>;

/// units / 10^places
struct ScaledInteger {
  BigInteger units;
  int places = 0;
};

[[noreturn]] void refuse_decimal(const std::string& problem) {
  throw skerry::internal::ValuePanic(problem);  // tidy: allow(throw) panic() is a layer above
}

DecimalParts parts_of(const std::string& text) {
  if (text.empty()) refuse_decimal("a Decimal is unset; start with a value, such as Decimal{\"0\"}");
  std::optional<DecimalParts> parts = split_decimal(text);
  if (!parts) refuse_decimal("the text of a Decimal is not a finite number; read it with Decimal::parse");
  return *std::move(parts);
}

void check_digits(std::int64_t digits) {
  if (digits <= Decimal::kMaxDigits) return;
  refuse_decimal(
      fmt::format("a Decimal overflows: it has {} digits, and calculations take {}; round the steps, and "
                  "limit input with the rule precision()",
                  digits, Decimal::kMaxDigits));
}

void check_places(int places) {
  if (places >= 0 && places <= Decimal::kMaxDigits) return;
  refuse_decimal(fmt::format("a Decimal has 0 to {} places, not {}", Decimal::kMaxDigits, places));
}

BigInteger power_of_ten(int exponent) { return pow(BigInteger(10), static_cast<unsigned>(exponent)); }

ScaledInteger scaled(const std::string& text) {
  const DecimalParts parts = parts_of(text);
  check_digits(parts.whole_digits() + parts.written_places);
  const auto places = static_cast<int>(parts.written_places);
  if (parts.sign == 0) return {0, places};
  const auto zeros = static_cast<int>(parts.exponent + places - std::ssize(parts.digits));
  return {BigInteger(parts.digits) * power_of_ten(zeros) * parts.sign, places};
}

Decimal decimal_of(const ScaledInteger& number) {
  const DecimalParts parts = parts_of(fmt::format("{}e-{}", number.units.str(), number.places));
  check_digits(parts.whole_digits() + number.places);
  return {skerry::internal::plain_decimal(parts, number.places)};
}

BigInteger rounded_quotient(const BigInteger& dividend, const BigInteger& divisor, Decimal::Rounding rounding) {
  using enum Decimal::Rounding;
  BigInteger quotient;
  BigInteger remainder;
  divide_qr(dividend, divisor, quotient, remainder);
  if (remainder == 0) return quotient;
  const int sign = dividend.sign() * divisor.sign();
  const int beyond_half = abs(remainder * 2).compare(abs(divisor));
  const bool grows = rounding == kUp || rounding == (sign < 0 ? kFloor : kCeiling) ||
                     (rounding == kHalfUp && beyond_half >= 0) ||
                     (rounding == kHalfEven && (beyond_half > 0 || (beyond_half == 0 && quotient % 2 != 0)));
  return grows ? quotient + sign : quotient;
}

}  // namespace

Result<Decimal> Decimal::parse(std::string_view text) {
  return skerry::internal::StandardMapping<Decimal>::decode(std::string(text));
}

Decimal Decimal::from_units(std::int64_t units, int places) {
  check_places(places);
  return decimal_of({units, places});
}

Result<std::int64_t> Decimal::to_units(int places) const {
  check_places(places);
  DecimalParts parts = parts_of(text);
  if (parts.needed_places() > places) return fail(Error::out_of_range("expected at most {} decimal places", places));
  if (parts.sign == 0) return 0;
  parts.exponent += places;
  if (parts.exponent <= std::numeric_limits<std::int64_t>::digits10 + 1) {
    if (const auto units = parse_number<std::int64_t>(skerry::internal::plain_decimal(parts, 0))) return *units;
  }
  return fail(Error::out_of_range("the number is too large for a 64-bit integer"));
}

double Decimal::to_double() const {
  const std::string_view digits = std::string_view(text).substr(text.starts_with('+') ? 1 : 0);
  if (const auto number = parse_number<double>(digits)) return *number;
  const DecimalParts parts = parts_of(text);
  return parts.sign * (parts.exponent > 0 ? std::numeric_limits<double>::infinity() : 0.0);
}

Decimal Decimal::rounded(int places, Rounding rounding) const { return *divided_by(1, places, rounding); }

Result<Decimal> Decimal::divided_by(const Operand& divisor, int places, Rounding rounding) const {
  check_places(places);
  const ScaledInteger a = scaled(text);
  const ScaledInteger b = scaled(divisor.text());
  if (b.units == 0) return fail(Error::invalid_argument("division by zero"));
  const BigInteger dividend = a.units * power_of_ten(b.places + places);
  return decimal_of({rounded_quotient(dividend, b.units * power_of_ten(a.places), rounding), places});
}

Decimal Decimal::calculate(const Operand& a, char operation, const Operand& b) {
  ScaledInteger left = scaled(a.text());
  ScaledInteger right = scaled(b.text());
  if (operation == '*') return decimal_of({left.units * right.units, left.places + right.places});
  const int places = std::max(left.places, right.places);
  left.units *= power_of_ten(places - left.places);
  right.units *= power_of_ten(places - right.places);
  return decimal_of({operation == '+' ? left.units + right.units : left.units - right.units, places});
}

std::strong_ordering Decimal::compare(const Operand& a, const Operand& b) {
  if (a.text().empty() || b.text().empty()) parts_of({});
  constexpr std::string_view kLeast = "-Infinity";
  if (a.text() == kLeast || b.text() == kLeast) return (b.text() == kLeast) <=> (a.text() == kLeast);
  return skerry::internal::compare_decimals(a.text(), b.text()) <=> 0;
}

bool Decimal::has_same_value(std::string_view a, std::string_view b) {
  return skerry::internal::compare_decimals(a, b) == 0;
}

}  // namespace skerry::sql

namespace skerry::internal {
namespace {

// The limits of PostgreSQL's numeric.
constexpr std::int64_t kMaxWholeDigits = 131'072;
constexpr std::int64_t kMaxFractionDigits = 16'383;

}  // namespace

const char* StandardMapping<sql::Decimal>::unreadable(const sql::Decimal& number) {
  if (number.text.empty()) return "a Decimal that is unset; set it, or make it a std::optional";
  // Wider than decode(), because the databases take and return exponents, NaN and Infinity.
  const std::string_view text = std::string_view(number.text).substr(number.text.starts_with('+') ? 1 : 0);
  double ignored = 0;
  const bool is_number = !text.empty() && std::from_chars(text.begin(), text.end(), ignored).ptr == text.end();
  return is_number ? nullptr : "a Decimal whose text is not a number; write it like \"1234.50\"";
}

Result<sql::Decimal> StandardMapping<sql::Decimal>::decode(std::string text) {
  const auto are_digits = [](std::string_view part) {
    return !part.empty() && part.find_first_not_of("0123456789") == std::string_view::npos;
  };
  const std::size_t sign = text.starts_with('-') ? 1 : 0;
  std::string_view rest = std::string_view(text).substr(sign);
  const std::string_view whole = take_until(rest, '.');
  if (!are_digits(whole) || (text.contains('.') && !are_digits(rest))) {
    return fail(Error::invalid_argument("expected a decimal number, such as \"19.90\""));
  }
  if (std::ssize(whole) > kMaxWholeDigits || std::ssize(rest) > kMaxFractionDigits) {
    return fail(Error::invalid_argument("expected at most {} digits before the point and {} after it", kMaxWholeDigits,
                                        kMaxFractionDigits));
  }
  // PostgreSQL drops leading zeros and the sign of zero, and SQLite would keep them.
  text.erase(sign, whole.size() - std::max<std::size_t>(trim_start(whole, "0").size(), 1));
  if (text.find_first_not_of("-0.") == std::string::npos) text.erase(0, sign);
  return sql::Decimal{std::move(text)};
}

Result<> StandardMapping<sql::Decimal>::read(const JsonPlace& place, sql::Decimal& out) {
  Result<std::string> text = read_decimal_text(place);
  if (!text) return fail(std::move(text));
  Result<sql::Decimal> number = decode(*std::move(text));
  if (!number) return fail(at_place(place, std::move(number).error()));
  out = *std::move(number);
  return {};
}

void StandardMapping<sql::Decimal>::write_number(const sql::Decimal& number, JsonWriter& out) {
  const std::optional<DecimalParts> parts = split_decimal(number.text);
  if (parts && parts->whole_digits() <= kMaxWholeDigits && parts->written_places <= kMaxFractionDigits) {
    out.raw(plain_decimal(*parts, parts->written_places));
  } else {
    WrittenJson::note_unreadable(out, "a Decimal that is unset or no finite number; set it, or make it an optional");
    out.null();
  }
}

std::size_t hash_of(const sql::Decimal& number) {
  const std::optional<DecimalParts> parts = split_decimal(number.text);
  if (!parts) return std::hash<std::string>()(number.text);
  return std::hash<std::string>()(parts->digits) + static_cast<std::size_t>((parts->exponent * 3) + parts->sign);
}

}  // namespace skerry::internal
