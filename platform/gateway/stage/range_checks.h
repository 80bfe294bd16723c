// SPDX-License-Identifier: Apache-2.0
//
// Declares numbers and durations together with their valid range. The members may be optional.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>

#include "platform/settings/fields.h"

namespace skerry::platform::gateway {

/// Keeps arithmetic in nanoseconds far from overflow.
inline constexpr std::chrono::days kMaxCheckedDuration{366};

inline Result<> check_range(std::string_view key, std::int64_t value, std::int64_t min, std::int64_t max) {
  if (value >= min && value <= max) return {};
  return fail(invalid_field(key, fmt::format("expected {} to {}, got {}", min, max, value)));
}

inline Result<> check_positive(std::string_view key, std::int64_t value) {
  return check_range(key, value, 1, std::numeric_limits<std::int32_t>::max());
}

inline Result<> check_positive(std::string_view key, std::chrono::milliseconds value) {
  if (value.count() > 0 && value <= kMaxCheckedDuration) return {};
  return fail(invalid_field(key, fmt::format("expected 1ms to {}d", kMaxCheckedDuration.count())));
}

template <class T>
void add_positive(Fields& fields, std::string_view key, T& value, std::string_view text) {
  if (fields.add(key, value, text)) fields.check(check_positive(key, *std::optional(value)));
}

template <class T>
void add_in_range(Fields& fields, std::string_view key, T& value, std::int64_t min, std::int64_t max,
                  std::string_view text) {
  if (fields.add(key, value, text)) fields.check(check_range(key, *std::optional(value), min, max));
}

}  // namespace skerry::platform::gateway
