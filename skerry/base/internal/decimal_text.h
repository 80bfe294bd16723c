// SPDX-License-Identifier: Apache-2.0
//
// Reads and compares the text of decimal numbers, in time that is linear in its length.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skerry::internal {

/// sign * 0.digits * 10^exponent, where the digits neither start nor end with 0.
struct DecimalParts {
  int sign = 0;
  std::int64_t exponent = 0;
  std::string digits;
  /// The digits behind the point, with trailing zeros: 2 for 19.90 and for 1990e-2.
  std::int64_t written_places = 0;

  std::int64_t whole_digits() const { return exponent > 0 ? exponent : 0; }
  std::int64_t needed_places() const { return std::ssize(digits) > exponent ? std::ssize(digits) - exponent : 0; }
};

/// Also takes a plus sign, an exponent, and a point at either end.
std::optional<DecimalParts> split_decimal(std::string_view text);

/// Writes the number without an exponent. The caller limits its size. Precondition: places >= needed_places().
std::string plain_decimal(const DecimalParts& parts, std::int64_t places);

/// Returns a negative number, zero or a positive one. Text that is no number comes after all numbers.
int compare_decimals(std::string_view a, std::string_view b);

}  // namespace skerry::internal
