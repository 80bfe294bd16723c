// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/decimal_text.h"

#include <algorithm>
#include <compare>
#include <tuple>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"

namespace skerry::internal {

std::optional<DecimalParts> split_decimal(std::string_view text) {
  DecimalParts parts{.sign = text.starts_with('-') ? -1 : 1, .exponent = 0, .digits = {}};
  if (text.starts_with('-') || text.starts_with('+')) text.remove_prefix(1);
  const std::size_t end = std::min(text.find_first_not_of("0123456789."), text.size());
  if (end < text.size()) {
    if (text[end] != 'e' && text[end] != 'E') return std::nullopt;
    const auto power = parse_number<int>(text.substr(end + (text.substr(end + 1).starts_with('+') ? 2 : 1)));
    if (!power) return std::nullopt;
    parts.exponent = *power;
  }
  parts.digits = text.substr(0, end);
  const auto point = static_cast<std::int64_t>(std::min(parts.digits.find('.'), end));
  if (std::erase(parts.digits, '.') > 1 || parts.digits.empty()) return std::nullopt;
  parts.written_places = std::max<std::int64_t>(std::ssize(parts.digits) - point - parts.exponent, 0);
  const std::size_t zeros = parts.digits.find_first_not_of('0');
  if (zeros == std::string::npos) return DecimalParts{.digits = {}, .written_places = parts.written_places};
  parts.exponent += point - static_cast<std::int64_t>(zeros);
  parts.digits = std::string(trim(parts.digits, "0"));
  return parts;
}

std::string plain_decimal(const DecimalParts& parts, std::int64_t places) {
  std::string text = parts.sign < 0 ? "-" : "";
  if (parts.exponent <= 0) text += '0';
  for (std::int64_t i = std::min<std::int64_t>(parts.exponent, 0); i < parts.exponent + places; ++i) {
    if (i == parts.exponent) text += '.';
    text += i >= 0 && i < std::ssize(parts.digits) ? parts.digits[static_cast<std::size_t>(i)] : '0';
  }
  return text;
}

int compare_decimals(std::string_view a, std::string_view b) {
  const auto left = split_decimal(a);
  const auto right = split_decimal(b);
  if (!left && !right) return a.compare(b);
  if (!left || !right) return left ? -1 : 1;
  if (left->sign != right->sign) return left->sign - right->sign;
  const auto order = std::tie(left->exponent, left->digits) <=> std::tie(right->exponent, right->digits);
  if (std::is_eq(order)) return 0;
  return std::is_lt(order) ? -left->sign : left->sign;
}

}  // namespace skerry::internal
