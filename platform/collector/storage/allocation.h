// SPDX-License-Identifier: Apache-2.0
//
// What an allocation really takes, for the memory budget of a query.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>

namespace skerry::platform::collector {

/// jemalloc rounds up to one of four sizes between two powers of two, and adds a page to a large allocation.
constexpr std::size_t allocated_bytes(std::size_t bytes) {
  constexpr std::size_t kPageBytes = 4096;
  const std::size_t step = std::max<std::size_t>(16, std::bit_floor(bytes) / 4);
  const std::size_t rounded = (bytes + step - 1) / step * step;
  return rounded >= 4 * kPageBytes ? rounded + kPageBytes : rounded;
}

}  // namespace skerry::platform::collector
