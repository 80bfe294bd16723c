// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/setting_types.h"

#include <cmath>
#include <filesystem>
#include <optional>
#include <span>
#include <utility>

#include "skerry/base/internal/quantity.h"
#include "skerry/config/internal/references.h"

namespace skerry::platform {
namespace {

constexpr QuantityUnit kTimeUnits[] = {{"ms", 1},    {"s", 1e3},    {"m", 6e4},    {"h", 36e5},
                                       {"d", 864e5}, {"w", 6048e5}, {"y", 31536e6}};
constexpr QuantityUnit kByteUnits[] = {{"B", 1},        {"", 1},         {"KiB", 0x1p10}, {"MiB", 0x1p20},
                                       {"GiB", 0x1p30}, {"TiB", 0x1p40}, {"Ki", 0x1p10},  {"Mi", 0x1p20},
                                       {"Gi", 0x1p30},  {"Ti", 0x1p40},  {"kB", 1e3},     {"KB", 1e3},
                                       {"MB", 1e6},     {"GB", 1e9},     {"TB", 1e12}};
/// 34 years, which a clock can still add in nanoseconds.
constexpr double kMaxSettingMilliseconds = 0x1p40;
constexpr double kMaxSettingBytes = 0x1p50;

/// `units` ascend.
std::string quantity_text(std::uint64_t value, std::span<const QuantityUnit> units) {
  std::string text = "0";
  for (const QuantityUnit& unit : units) {
    const auto factor = static_cast<std::uint64_t>(unit.factor);
    if (value > 0 && value % factor == 0) text = std::to_string(value / factor).append(unit.name);
  }
  return text;
}

std::string quantity_pattern(std::span<const QuantityUnit> units) {
  std::string pattern = "[0-9.]+ ?(";
  for (const QuantityUnit& unit : units) pattern.append(unit.name).append(&unit == &units.back() ? ")" : "|");
  return pattern;
}

}  // namespace

std::string ByteSize::text() const { return quantity_text(value, std::span(kByteUnits).first(6)); }

std::string duration_setting_text(std::chrono::milliseconds duration) {
  return quantity_text(static_cast<std::uint64_t>(duration.count()), std::span(kTimeUnits).first(5));
}

std::string duration_pattern() { return "0|(" + quantity_pattern(kTimeUnits) + ")+"; }

std::string size_pattern() { return quantity_pattern(kByteUnits); }

Result<ByteSize> ByteSize::parse(std::string_view text) {
  const std::optional<double> bytes = parse_quantity(text, {.units = kByteUnits, .allows_space = true});
  if (!bytes) return fail(Error::invalid_argument("expected a size such as 64KiB, 512MiB or 2GiB"));
  if (*bytes > kMaxSettingBytes) return fail(Error::invalid_argument("expected at most 1024TiB"));
  return ByteSize{static_cast<std::uint64_t>(std::llround(*bytes))};
}

bool Secret::reread() {
  // A pipe can be read only once.
  std::error_code ignored;
  if (file.empty() || !std::filesystem::is_regular_file(file, ignored)) return false;
  Result<std::string> text = config::internal::read_secret(file);
  if (!text || text->empty() || *text == value) return false;
  value = *std::move(text);
  return true;
}

Result<std::chrono::milliseconds> parse_duration_setting(std::string_view text) {
  const std::optional<double> total = parse_quantity_sum(text, {.units = kTimeUnits, .allows_space = true});
  if (!total) return fail(Error::invalid_argument("expected a duration such as 250ms, 15s, 1h30m or 15d"));
  if (*total > kMaxSettingMilliseconds) return fail(Error::invalid_argument("expected at most 34y"));
  return std::chrono::milliseconds(std::llround(*total));
}

}  // namespace skerry::platform
