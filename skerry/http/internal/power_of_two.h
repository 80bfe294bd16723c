// SPDX-License-Identifier: Apache-2.0
//
// The load-balancing algorithm behind http::PowerOfTwoBalancer and discovery::PowerOfTwoBalancer: draw two endpoints at
// random and pick the less loaded one (Mitzenmacher, "The power of two choices in randomized load balancing", 1996).
// The balancers supply only how an endpoint is drawn and what counts as load. Pure.
#pragma once

#include <cstddef>
#include <optional>

namespace skerry::http::internal {

/// draw(except) returns a random endpoint index other than `except`, or nullopt if there is none. less_loaded(a, b)
/// compares two indices. A tie goes to the first draw.
template <class Draw, class LessLoaded>
std::optional<std::size_t> pick_power_of_two(const Draw& draw, const LessLoaded& less_loaded) {
  const std::optional<std::size_t> first = draw(std::nullopt);
  if (!first) return std::nullopt;
  const std::optional<std::size_t> second = draw(first);
  return second && less_loaded(*second, *first) ? second : first;
}

/// The fallback after unlucky draws: the first usable index below `count`, starting at `start` and wrapping around.
template <class Usable>
std::optional<std::size_t> first_usable(std::size_t count, std::size_t start, const Usable& usable) {
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t index = (start + i) % count;
    if (usable(index)) return index;
  }
  return std::nullopt;
}

}  // namespace skerry::http::internal
