// SPDX-License-Identifier: Apache-2.0
//
// How many entries a list holds, in `skerry ctl` and in the dashboard's API.
#pragma once

#include <cstddef>

#include "skerry/base/json.h"

namespace skerry::platform {

/// The default and the maximum limit.
inline constexpr std::size_t kDefaultListed = 100;
inline constexpr std::size_t kMaxListed = 1'000;

inline Result<> check_list_limit(std::size_t limit, std::size_t max = kMaxListed) {
  if (limit >= 1 && limit <= max) return {};
  return fail(invalid_field("limit", fmt::format("expected 1 to {}", max)));
}

/// The query of a route that lists things.
struct ListQuery {
  std::size_t limit = kDefaultListed;

  Result<> validate() const { return check_list_limit(limit); }
};
BOOST_DESCRIBE_STRUCT(ListQuery, (), (limit))

}  // namespace skerry::platform
