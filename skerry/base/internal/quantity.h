// SPDX-License-Identifier: Apache-2.0
//
// Durations and sizes: numbers with a unit, such as "1.5s", "1h30m" or "64MiB". Negative numbers are refused.
#pragma once

#include <chrono>
#include <optional>
#include <span>
#include <string_view>

namespace skerry {

struct QuantityUnit {
  std::string_view name;
  double factor;
};

struct QuantitySyntax {
  std::span<const QuantityUnit> units;
  /// As in "1e3ms".
  bool allows_exponent = false;
  /// As in "64 MiB".
  bool allows_space = false;
  /// The characters that end a unit and start the next number of a sum.
  std::string_view number_starts = "0123456789";
};

/// One number times the factor of its unit. The result may be infinite, so the caller sets a limit.
std::optional<double> parse_quantity(std::string_view text, const QuantitySyntax& syntax);

/// The sum of one or more quantities, or a bare "0".
std::optional<double> parse_quantity_sum(std::string_view text, const QuantitySyntax& syntax);

inline constexpr std::chrono::days kMaxFlagDuration{365 * 100};

/// The value of a flag: a bare "0", or one number with ms, s, m or h.
std::optional<std::chrono::milliseconds> parse_flag_duration(std::string_view text,
                                                             std::chrono::milliseconds max = kMaxFlagDuration);

/// A duration in the APIs of Jaeger and Loki: Go's form, with days and weeks added. The caller sets a limit.
std::optional<double> parse_go_nanoseconds(std::string_view text);

}  // namespace skerry
