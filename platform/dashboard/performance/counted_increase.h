// SPDX-License-Identifier: Apache-2.0
//
// How much a counter has grown, for tables that show counts.
#pragma once

#include <fmt/format.h>

#include <chrono>
#include <string>

namespace skerry::platform::dashboard {

/// increase() extrapolates to the edges of its window, which can double a young series' count. So it serves only for
/// counters that were reset. The others grew from their last value before the window, or else from their first within.
/// Both parts ask for the resets, because a series that is stored during the query is seen only by the later one.
inline std::string counted_increase(const std::string& selector, std::chrono::seconds window) {
  return fmt::format(
      "(max_over_time({0}[{1}s]) - ({0} offset {1}s <= min_over_time({0}[{1}s]) or min_over_time({0}[{1}s])) "
      "and resets({0}[{1}s]) == 0) or (increase({0}[{1}s]) and resets({0}[{1}s]) > 0)",
      selector, window.count());
}

}  // namespace skerry::platform::dashboard
