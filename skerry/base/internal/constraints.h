// SPDX-License-Identifier: Apache-2.0
//
// The rules for a member that JSON Schema can express. The reader checks them on the JSON value, as a schema validator
// would, so that the two agree.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/base/json_writer.h"

namespace re2 {
class RE2;
}

namespace skerry::internal {

/// In an array or a map, the constraints for strings and numbers apply to each element.
struct Constraints {
  std::optional<std::size_t> min_length, max_length;
  /// Matches the whole string.
  std::string_view pattern;
  std::string_view format;
  /// A long double holds every double and every 64-bit integer.
  std::optional<long double> minimum, maximum, exclusive_minimum, exclusive_maximum;
  std::optional<std::size_t> min_items, max_items;
  /// For a Decimal: the digits before the point and after it.
  std::optional<int> max_whole_digits, max_places;
  bool refuses_null = false;
  bool refuses_nul_character = false;
  /// The number is stored in a float, so it and its bounds are rounded before they are compared.
  bool is_float = false;
  /// A Decimal meets the constraints for both strings and numbers, whichever of the two it is in JSON.
  bool is_decimal = false;
  /// The Decimal is written as a number.
  bool is_number = false;

  constexpr bool limits_values() const {
    return min_length || max_length || !pattern.empty() || !format.empty() || minimum || maximum || exclusive_minimum ||
           exclusive_maximum || refuses_nul_character || max_places;
  }
  constexpr Constraints for_elements() const {
    Constraints each = *this;
    each.min_items = each.max_items = std::nullopt;
    each.refuses_null = false;
    return each;
  }
  /// Takes the format and the pattern of a type's mapping, unless they are set.
  template <class Mapping>
  constexpr void describe() {
    if constexpr (requires { Mapping::kFormat; }) {
      if (format.empty()) format = Mapping::kFormat;
    }
    if constexpr (requires { Mapping::kPattern; }) {
      if (pattern.empty()) pattern = Mapping::kPattern;
    }
  }
};

/// A regular expression of RE2, which matches in linear time. Thread-safe.
class TextPattern {
 public:
  explicit TextPattern(std::string_view expression);
  ~TextPattern();

  /// Empty if the expression is valid.
  const std::string& mistake() const;
  bool matches(std::string_view text) const;
  bool occurs_in(std::string_view text) const;

 private:
  std::unique_ptr<const re2::RE2> compiled_;
};

/// The syntax of HTML's <input type="email">, which protovalidate uses too. It does not limit the total length.
bool is_email_address(std::string_view text);

/// Whether format_problem() checks this format of JSON Schema.
bool is_checked_format(std::string_view format);

// These return what was expected instead, or nothing. They do not quote the value, which may be a password.
std::optional<std::string> format_problem(std::string_view format, std::string_view text);
std::optional<std::string> text_problem(const Constraints& limits, const TextPattern* pattern, std::string_view text);
std::optional<std::string> number_problem(const Constraints& limits, long double number);
std::optional<std::string> decimal_problem(const Constraints& limits, std::string_view number);
std::optional<std::string> count_problem(const Constraints& limits, std::size_t items);

/// Writes the keywords of JSON Schema 2020-12 that apply to `type`, such as "string", into the open object.
void write_constraints(JsonWriter& out, const Constraints& limits, std::string_view type);

}  // namespace skerry::internal
