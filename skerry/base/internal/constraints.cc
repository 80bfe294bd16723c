// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/constraints.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <cmath>
#include <limits>

#include "skerry/base/internal/decimal_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/value_types.h"

namespace skerry::internal {
namespace {

constexpr std::size_t kMaxEmailBytes = 254;
constexpr std::size_t kMaxDomainLabelBytes = 63;

bool is_alphanumeric_or(std::string_view text, std::string_view others) {
  return !text.empty() && std::ranges::all_of(text, [others](char c) {
    return to_lower(c) != to_upper(c) || (c >= '0' && c <= '9') || others.contains(c);
  });
}

template <class T>
std::optional<std::string> decoding_problem(std::string_view text) {
  const auto decoded = StandardMapping<T>::decode(text);
  return decoded ? std::nullopt : std::optional(decoded.error().message());
}

long double as_stored(const Constraints& limits, long double number) {
  if (!limits.is_float || std::abs(number) > std::numeric_limits<float>::max()) return number;
  return static_cast<float>(number);
}

std::string bound_text(long double bound) {
  if (bound == std::floor(bound) && bound >= -0x1p63L && bound < 0x1p64L) {
    return bound < 0 ? fmt::to_string(static_cast<std::int64_t>(bound))
                     : fmt::to_string(static_cast<std::uint64_t>(bound));
  }
  return fmt::to_string(static_cast<double>(bound));
}

/// `excess(bound)` has the sign of the number minus the bound.
std::optional<std::string> range_problem(const Constraints& limits, const auto& excess) {
  if (limits.minimum && excess(*limits.minimum) < 0) return "expected at least " + bound_text(*limits.minimum);
  if (limits.maximum && excess(*limits.maximum) > 0) return "expected at most " + bound_text(*limits.maximum);
  if (const auto& low = limits.exclusive_minimum; low && excess(*low) <= 0)
    return "expected more than " + bound_text(*low);
  if (const auto& top = limits.exclusive_maximum; top && excess(*top) >= 0)
    return "expected less than " + bound_text(*top);
  return std::nullopt;
}

std::optional<std::string> size_problem(std::size_t size, std::optional<std::size_t> min,
                                        std::optional<std::size_t> max, std::string_view unit) {
  if (min && size < *min) return fmt::format("expected at least {} {}{}", *min, unit, *min == 1 ? "" : "s");
  if (max && size > *max) return fmt::format("expected at most {} {}{}", *max, unit, *max == 1 ? "" : "s");
  return std::nullopt;
}

}  // namespace

TextPattern::TextPattern(std::string_view expression)
    : compiled_(std::make_unique<RE2>(std::string(expression), RE2::Quiet)) {}
TextPattern::~TextPattern() = default;
const std::string& TextPattern::mistake() const { return compiled_->error(); }
// On Debian 13, RE2 takes a string_view of Abseil, to which the standard one does not convert.
bool TextPattern::matches(std::string_view text) const {
  return RE2::FullMatch({text.data(), text.size()}, *compiled_);
}
bool TextPattern::occurs_in(std::string_view text) const {
  return RE2::PartialMatch({text.data(), text.size()}, *compiled_);
}

bool is_email_address(std::string_view text) {
  if (text.ends_with('.')) return false;
  if (!is_alphanumeric_or(take_until(text, '@'), ".!#$%&'*+/=?^_`{|}~-")) return false;
  do {
    const std::string_view label = take_until(text, '.');
    if (!is_alphanumeric_or(label, "-") || label.size() > kMaxDomainLabelBytes || trim(label, "-") != label)
      return false;
  } while (!text.empty());
  return true;
}

// No checked format accepts the empty string.
bool is_checked_format(std::string_view format) { return format_problem(format, "").has_value(); }

std::optional<std::string> format_problem(std::string_view format, std::string_view text) {
  if (format == "email" && (text.size() > kMaxEmailBytes || !is_email_address(text)))
    return "expected an e-mail address";
  if (format == "uuid") return decoding_problem<sql::Uuid>(text);
  if (format == "date") return decoding_problem<std::chrono::year_month_day>(text);
  if (format == "date-time") return decoding_problem<sql::Timestamp>(text);
  return std::nullopt;
}

std::optional<std::string> text_problem(const Constraints& limits, const TextPattern* pattern, std::string_view text) {
  // A character has one to four bytes, so most strings need no counting.
  if ((text.size() + 3) / 4 < limits.min_length.value_or(0) || text.size() > limits.max_length.value_or(text.size())) {
    const auto length =
        static_cast<std::size_t>(std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
    if (auto problem = size_problem(length, limits.min_length, limits.max_length, "character")) return problem;
  }
  if (limits.refuses_nul_character && text.contains('\0')) return "expected no NUL character";
  if (pattern != nullptr && !pattern->matches(text)) return fmt::format("expected a match of {}", limits.pattern);
  return format_problem(limits.format, text);
}

std::optional<std::string> number_problem(const Constraints& limits, long double number) {
  // Most numbers lie within a plain range, which rounding cannot change.
  if (!limits.exclusive_minimum && !limits.exclusive_maximum && (!limits.minimum || number >= *limits.minimum) &&
      (!limits.maximum || number <= *limits.maximum)) {
    return std::nullopt;
  }
  return range_problem(limits, [&](long double bound) { return as_stored(limits, number) - as_stored(limits, bound); });
}

std::optional<std::string> decimal_problem(const Constraints& limits, std::string_view number) {
  const std::optional<DecimalParts> parts = split_decimal(number);
  if (!parts) return std::nullopt;
  if (limits.max_places && parts->needed_places() > *limits.max_places)
    return fmt::format("expected at most {} digits after the point", *limits.max_places);
  if (limits.max_whole_digits && parts->whole_digits() > *limits.max_whole_digits)
    return fmt::format("expected at most {} digits before the point", *limits.max_whole_digits);
  return range_problem(limits, [&](long double bound) { return compare_decimals(number, bound_text(bound)); });
}

std::optional<std::string> count_problem(const Constraints& limits, std::size_t items) {
  return size_problem(items, limits.min_items, limits.max_items, "item");
}

void write_constraints(JsonWriter& out, const Constraints& limits, std::string_view type) {
  const auto write = [&out](std::string_view keyword, const auto& bound) {
    if (bound) out.key(keyword).raw(bound_text(static_cast<long double>(*bound)));
  };
  if (type == "string") {
    if (!limits.format.empty()) out.key("format").value(limits.format);
    if (!limits.pattern.empty()) out.key("pattern").value(fmt::format("^(?:{})$", limits.pattern));
    if (limits.pattern.empty() && limits.refuses_nul_character) out.key("pattern").value(R"(^[^\x00]*$)");
    write("minLength", limits.min_length);
    write("maxLength", limits.max_length);
  } else if (type == "integer" || type == "number") {
    write("minimum", limits.minimum);
    write("maximum", limits.maximum);
    write("exclusiveMinimum", limits.exclusive_minimum);
    write("exclusiveMaximum", limits.exclusive_maximum);
  } else if (type == "array" || type == "object") {
    write(type == "array" ? "minItems" : "minProperties", limits.min_items);
    write(type == "array" ? "maxItems" : "maxProperties", limits.max_items);
  }
}

}  // namespace skerry::internal
