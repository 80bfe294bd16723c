// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/guard_order.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <string_view>
#include <utility>

namespace skerry::http::internal {
namespace {

/// Compares whole segments. The names of variables make no difference.
bool lies_under(std::string_view pattern, std::string_view prefix) {
  if (prefix.ends_with('/')) prefix.remove_suffix(1);
  const auto same = [](const auto& a, const auto& b) {
    const std::string_view one(a);
    const std::string_view other(b);
    return one == other || (one.starts_with('{') && other.starts_with('{'));
  };
  auto wanted = std::views::split(prefix, '/');
  auto given = std::views::split(pattern, '/');
  return std::ranges::mismatch(wanted, given, same).in1 == wanted.end();
}

}  // namespace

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
  // An entry without a method is the prefix of a group.
  const auto is_prefix = [](const Route& route) { return !route.name.contains(' ') || route.name.starts_with('/'); };
  std::map<std::size_t, const Route*> prefixes;
  for (const Route& route : routes_) {
    if (is_prefix(route)) prefixes.emplace(route.place.groups.back(), &route);
  }
  // A guard that is meant for a wider part of the service replaces no other, and unknown middleware no known guard.
  const auto replaces = [&](const Guard& other, const Guard& missed) {
    const Route& guarded = *prefixes.at(missed.group);
    if ((other.is_own && !missed.is_own) || std::ranges::contains(guarded.place.groups, other.group)) return false;
    return !prefixes.contains(other.group) || lies_under(prefixes.at(other.group)->name, guarded.name);
  };
  for (std::size_t number = 0; number < guards_.size(); ++number) {
    const Guard& guard = guards_[number];
    if (guard.is_own && !counts_own_middleware) continue;
    const std::string_view kind = guard.is_own ? "middleware that may check callers" : "a guard";
    const auto prefix = prefixes.find(guard.group);
    for (const Route& route : routes_) {
      if (is_prefix(route) || std::ranges::contains(route.place.guards, number)) continue;
      if (std::ranges::contains(route.place.groups, guard.group)) {
        return fail(Error::invalid_argument(
            "the route {} misses {}, because the route or its group was added first; call use() before it, or mark it "
            "with http::public_route()",
            route.name, kind));
      }
      const std::string_view pattern = std::string_view(route.name).substr(route.name.find(' ') + 1);
      if (prefix == prefixes.end() || !lies_under(pattern, prefix->second->name)) continue;
      if (std::ranges::any_of(route.place.guards, [&](std::size_t other) { return replaces(guards_[other], guard); }))
        continue;
      return fail(Error::invalid_argument(
          "the route {} misses {}, because it is outside the group {}; add it to that group, give it a guard of its "
          "own, or mark it with http::public_route()",
          route.name, kind, prefix->second->name));
    }
  }
  return {};
}

}  // namespace skerry::http::internal
