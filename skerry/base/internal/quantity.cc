// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/quantity.h"

#include <algorithm>
#include <charconv>

namespace skerry {
namespace {

constexpr QuantityUnit kFlagUnits[] = {{"ms", 1}, {"s", 1e3}, {"m", 6e4}, {"h", 36e5}};
constexpr QuantityUnit kGoUnits[] = {{"ns", 1},   {"us", 1e3},   {"µs", 1e3},     {"ms", 1e6},     {"s", 1e9},
                                     {"m", 60e9}, {"h", 3600e9}, {"d", 86'400e9}, {"w", 604'800e9}};

/// Removes a number and its unit from the front of `text`.
std::optional<double> take_quantity(std::string_view& text, const QuantitySyntax& syntax) {
  double number = 0;
  const auto format = syntax.allows_exponent ? std::chars_format::general : std::chars_format::fixed;
  const auto [stop, error] = std::from_chars(text.data(), text.data() + text.size(), number, format);
  if (error != std::errc() || !(number >= 0)) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(stop - text.data()));
  if (syntax.allows_space && text.starts_with(' ')) text.remove_prefix(1);
  const std::string_view name = text.substr(0, text.find_first_of(syntax.number_starts));
  text.remove_prefix(name.size());
  const auto unit = std::ranges::find(syntax.units, name, &QuantityUnit::name);
  if (unit == syntax.units.end()) return std::nullopt;
  return number * unit->factor;
}

}  // namespace

std::optional<double> parse_quantity(std::string_view text, const QuantitySyntax& syntax) {
  const std::optional<double> quantity = take_quantity(text, syntax);
  return text.empty() ? quantity : std::nullopt;
}

std::optional<double> parse_quantity_sum(std::string_view text, const QuantitySyntax& syntax) {
  if (text == "0") return 0;
  double total = 0;
  do {
    const std::optional<double> part = take_quantity(text, syntax);
    if (!part) return std::nullopt;
    total += *part;
  } while (!text.empty());
  return total;
}

std::optional<std::chrono::milliseconds> parse_flag_duration(std::string_view text, std::chrono::milliseconds max) {
  if (text == "0") return std::chrono::milliseconds(0);
  const std::optional<double> count = parse_quantity(text, {.units = kFlagUnits, .allows_exponent = true});
  if (!count || *count > static_cast<double>(max.count())) return std::nullopt;
  return std::chrono::round<std::chrono::milliseconds>(std::chrono::duration<double, std::milli>(*count));
}

std::optional<double> parse_go_nanoseconds(std::string_view text) {
  return parse_quantity_sum(text, {.units = kGoUnits, .number_starts = "0123456789.-"});
}

}  // namespace skerry
