// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/guard_order.h"

#include <algorithm>
#include <utility>

namespace skerry::http::internal {

GuardOrder::Place GuardOrder::add_group(Place parent) {
  parent.groups.push_back(++last_group_);
  return parent;
}

void GuardOrder::add_guard(Place& group, bool is_own) {
  group.guards.push_back(guards_.size());
  guards_.push_back({group.groups.back(), is_own});
}

void GuardOrder::add_route(const Place& group, std::string name) { routes_.push_back({group, std::move(name)}); }

Result<> GuardOrder::check(bool counts_own_middleware) const {
  for (std::size_t number = 0; number < guards_.size(); ++number) {
    const Guard& guard = guards_[number];
    if (guard.is_own && !counts_own_middleware) continue;
    for (const auto& [place, name] : routes_) {
      if (std::ranges::count(place.groups, guard.group) == 0 || std::ranges::count(place.guards, number) > 0) continue;
      return fail(Error::invalid_argument(
          "the route {} misses {}, because the route or its group was added first; call use() before it, or mark it "
          "with http::public_route()",
          name, guard.is_own ? "middleware that may check callers" : "a guard"));
    }
  }
  return {};
}

}  // namespace skerry::http::internal
