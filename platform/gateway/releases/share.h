// SPDX-License-Identifier: Apache-2.0
//
// Shares of traffic. A request draws one of kShareSlots slots, and a percentage is a range of them.
#pragma once

#include <cmath>
#include <cstdint>

#include "skerry/base/ids.h"
#include "skerry/base/json.h"

namespace skerry::platform::gateway {

inline constexpr std::uint64_t kShareSlots = 1'000'000;

inline std::uint64_t slots_of(double percent) {
  return static_cast<std::uint64_t>(std::llround(percent * kShareSlots / 100));
}

inline bool draws(double percent) { return random_below(kShareSlots) < slots_of(percent); }

inline Result<> check_percent(std::string_view key, double percent) {
  if (percent >= 0 && percent <= 100) return {};
  return fail(invalid_field(key, "expected 0 to 100"));
}

}  // namespace skerry::platform::gateway
