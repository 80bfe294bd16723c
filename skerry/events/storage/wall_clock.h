// SPDX-License-Identifier: Apache-2.0
//
// Wall-clock time as the event tables store it: milliseconds since 1970.
#pragma once

#include <chrono>
#include <cstdint>

#include "skerry/base/clock.h"

namespace skerry::events::internal {

template <class Duration>
std::int64_t to_ms(std::chrono::sys_time<Duration> time) {
  return std::chrono::floor<std::chrono::milliseconds>(time).time_since_epoch().count();
}

inline std::int64_t now_ms() { return to_ms(system_now()); }

}  // namespace skerry::events::internal
