// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/resolver.h"

#include "skerry/base/ids.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/power_of_two.h"
#include "skerry/http/uri.h"

namespace skerry::http {
namespace {

Result<Endpoints> endpoints_of(const std::string& authority) {
  Result<Authority> parsed = Authority::parse(authority);
  if (!parsed) return fail(std::move(parsed.error()).annotate(authority));
  return Endpoints{{.address = {std::move(parsed->host), parsed->port.value_or(0)}}};
}

}  // namespace

std::optional<std::size_t> PowerOfTwoBalancer::pick(const Endpoints& endpoints,
                                                    const std::vector<EndpointState>& states,
                                                    std::optional<std::size_t> avoid) {
  const std::size_t count = endpoints.size();
  if (count == 0) return std::nullopt;
  if (count == 1) return 0;
  const auto usable = [&](std::size_t index) { return index != avoid && !states[index].backing_off; };
  // Lower is better. Unusable endpoints rank last.
  const auto rank = [&](std::size_t index) { return std::pair(!usable(index), states[index].in_flight); };
  const std::size_t start = random_below(count);
  const auto draw = [&](std::optional<std::size_t> except) -> std::size_t {
    return except ? (*except + 1 + random_below(count - 1)) % count : start;
  };
  const std::size_t chosen = internal::pick_power_of_two(draw, [&](std::size_t a, std::size_t b) {
                               return rank(a) < rank(b);
                             }).value_or(start);
  return usable(chosen) ? chosen : internal::first_usable(count, start, usable).value_or(chosen);
}

// The DNS lookup happens on every connect, so the list never changes.
Task<Live<Endpoints>> AuthorityResolver::resolve(std::string authority) {
  Endpoints endpoints = co_await endpoints_of(authority);
  co_return Live<Endpoints>(std::move(endpoints));
}

void StaticResolver::set(std::string authority, Endpoints endpoints) {
  const std::lock_guard lock(mutex_);
  const auto found = lives_.find(authority);
  if (found != lives_.end()) {
    found->second.set(std::move(endpoints));
  } else {
    lives_.emplace(std::move(authority), Live<Endpoints>(std::move(endpoints)));
  }
}

Task<Live<Endpoints>> StaticResolver::resolve(std::string authority) {
  {
    const std::lock_guard lock(mutex_);
    const auto found = lives_.find(authority);
    if (found != lives_.end()) co_return Live<Endpoints>(found->second);
  }
  Endpoints endpoints = co_await endpoints_of(authority);
  co_return Live<Endpoints>(std::move(endpoints));
}

}  // namespace skerry::http
