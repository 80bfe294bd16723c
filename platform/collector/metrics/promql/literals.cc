// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/literals.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>

#include "skerry/base/internal/rfc3339.h"

namespace skerry::platform::collector::promql {
namespace {

struct DurationUnit {
  std::string_view name;
  std::int64_t milliseconds;
};

constexpr std::int64_t kDayMilliseconds = 86'400'000;
constexpr std::array<DurationUnit, 7> kDurationUnits = {{{"y", 365 * kDayMilliseconds},
                                                         {"w", 7 * kDayMilliseconds},
                                                         {"d", kDayMilliseconds},
                                                         {"h", 3'600'000},
                                                         {"m", 60'000},
                                                         {"s", 1000},
                                                         {"ms", 1}}};
constexpr std::string_view kDecimalDigits = "0123456789";

std::string format_as(double value, std::chars_format format) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  // The smallest double has 324 decimal places.
  std::array<char, 352> digits;
  return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), value, format).ptr};
}

}  // namespace

// Unlike parse_quantity_sum, PromQL takes only whole numbers, and each unit once, from the largest down.
Result<std::chrono::milliseconds> parse_duration(std::string_view text) {
  if (text == "0") return std::chrono::milliseconds(0);
  std::int64_t total = 0;
  auto unit = kDurationUnits.begin();
  std::string_view rest = text;
  do {
    std::uint64_t count = 0;
    const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), count);
    rest.remove_prefix(static_cast<std::size_t>(end - rest.data()));
    const std::string_view name = rest.substr(0, rest.find_first_of(kDecimalDigits));
    rest.remove_prefix(name.size());
    unit = std::ranges::find(unit, kDurationUnits.end(), name, &DurationUnit::name);
    if (error != std::errc() || unit == kDurationUnits.end()) {
      return fail(Error::invalid_argument("invalid duration '{}': expected a form such as 30s, 5m or 1h30m", text));
    }
    if (count > static_cast<std::uint64_t>((kMaxDuration.count() - total) / unit->milliseconds)) {
      return fail(Error::invalid_argument("invalid duration '{}': the limit is 292 years", text));
    }
    total += static_cast<std::int64_t>(count) * unit->milliseconds;
    ++unit;
  } while (!rest.empty());
  return std::chrono::milliseconds(total);
}

std::string format_duration(std::chrono::milliseconds duration) {
  if (duration.count() == 0) return "0s";
  std::string text = duration.count() < 0 ? "-" : "";
  std::int64_t rest = std::abs(duration.count());
  for (const DurationUnit& unit : kDurationUnits) {
    // 90d is easier to read than 12w6d.
    if (rest < unit.milliseconds || (unit.milliseconds > kDayMilliseconds && rest % unit.milliseconds != 0)) continue;
    text.append(std::to_string(rest / unit.milliseconds)).append(unit.name);
    rest %= unit.milliseconds;
  }
  return text;
}

std::optional<double> parse_float(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return std::isnan(value) ? std::numeric_limits<double>::quiet_NaN() : value;
}

std::string format_float(double value) {
  if (!std::isfinite(value) || std::abs(value) < 1e15) return format_as(value, std::chars_format::fixed);
  // to_chars prints every digit of a large number, whereas Go pads the shortest digits with zeros.
  std::string text = format_as(value, std::chars_format::scientific);
  const std::size_t exponent_at = text.find('e');
  const std::size_t length = std::stoul(text.substr(exponent_at + 1)) + (value < 0 ? 2 : 1);
  text.erase(exponent_at);
  std::erase(text, '.');
  if (text.size() > length) return text.insert(length, ".");
  text.resize(length, '0');
  return text;
}

std::string format_float_general(double value) {
  const bool plain = value == 0 || (std::abs(value) >= 1e-4 && std::abs(value) < 1e6);
  return format_as(value, plain ? std::chars_format::fixed : std::chars_format::scientific);
}

std::optional<Timestamp> to_milliseconds(double seconds) {
  constexpr double kMaxSeconds = 1e15;
  if (!(std::abs(seconds) <= kMaxSeconds)) return std::nullopt;
  return std::llround(seconds * 1000);
}

std::optional<Timestamp> parse_time(std::string_view text) {
  const std::optional<double> seconds = parse_float(text);
  if (seconds) return to_milliseconds(*seconds);
  const std::optional<Rfc3339Time> time = parse_rfc3339(text, EmptyFraction::kAccept);
  if (!time) return std::nullopt;
  return (time->whole.time_since_epoch() + std::chrono::floor<std::chrono::milliseconds>(time->fraction)).count();
}

bool is_plain_metric_name(std::string_view name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_:";
  return !name.empty() && !kDecimalDigits.contains(name.front()) &&
         name.find_first_not_of(kAllowed) == std::string_view::npos;
}

bool is_plain_label_name(std::string_view name) { return is_plain_metric_name(name) && !name.contains(':'); }

void append_code_point(std::string& out, std::uint64_t code) {
  constexpr std::array<unsigned, 4> kLeadBits = {0x00, 0xc0, 0xe0, 0xf0};
  std::size_t following = 0;
  for (const unsigned limit : {0x80U, 0x800U, 0x10000U}) following += code >= limit ? 1U : 0U;
  out += static_cast<char>(kLeadBits[following] | (code >> (6 * following)));
  while (following-- > 0) out += static_cast<char>(0x80 | ((code >> (6 * following)) & 0x3f));
}

std::string series_text(const Labels& labels) {
  const std::string name(labels.get(kMetricNameLabel));
  if (!is_plain_metric_name(name)) return labels.to_string();
  Labels others = labels;
  others.set(kMetricNameLabel, "");
  return others.empty() ? name : name + others.to_string();
}

ClosedEnds closed_ends(const NativeHistogram& histogram, double lower, double upper) {
  if (histogram.is_custom()) return std::isinf(lower) ? ClosedEnds::kBoth : ClosedEnds::kUpper;
  if (lower > 0) return ClosedEnds::kUpper;
  return upper < 0 ? ClosedEnds::kLower : ClosedEnds::kBoth;
}

std::string histogram_text(const NativeHistogram& histogram) {
  std::string text =
      fmt::format("{{count:{}, sum:{}", format_float_general(histogram.count), format_float_general(histogram.sum));
  for_each_bucket(histogram, [&](double lower, double upper, double count) {
    const ClosedEnds ends = closed_ends(histogram, lower, upper);
    text +=
        fmt::format(", {}{},{}{}:{}", ends == ClosedEnds::kUpper ? '(' : '[', format_float_general(lower),
                    format_float_general(upper), ends == ClosedEnds::kLower ? ')' : ']', format_float_general(count));
  });
  return text + "}";
}

}  // namespace skerry::platform::collector::promql
