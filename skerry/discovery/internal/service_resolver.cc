// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/internal/service_resolver.h"

#include <algorithm>
#include <utility>

#include "skerry/async/context.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/discovery/internal/secure_port.h"
#include "skerry/discovery/registries/service_limit.h"

namespace skerry::discovery {
namespace {

constexpr std::chrono::steady_clock::duration kFirstInstanceTimeout = std::chrono::seconds(1);

Task<> wait_for_an_address(Live<http::Endpoints> addresses) {
  Live<http::Endpoints>::Watcher watcher = addresses.watch();
  while (addresses.get()->empty()) (void)co_await watcher.changed();
}

}  // namespace

ServiceResolver::ServiceResolver(std::shared_ptr<Directory> directory) : directory_(std::move(directory)) {}

bool ServiceResolver::needs_tls(const http::Endpoint& endpoint) const {
  return has_secure_port(Endpoint::of(endpoint));
}

void ServiceResolver::prepare(const std::string& service) {
  directory_->request(service);
  const std::lock_guard lock(mutex_);
  if (first_calls_.size() < kDefaultMaxServices) first_calls_.try_emplace(service);
}

ServiceResolver::TimePoint ServiceResolver::wait_deadline(const std::string& service) {
  const TimePoint now = steady_now();
  const std::lock_guard lock(mutex_);
  const auto found = first_calls_.find(service);
  if (found == first_calls_.end()) return now;
  found->second = found->second.value_or(now);
  // Half of the caller's time remains, so that a missing service is UNAVAILABLE and not DEADLINE_EXCEEDED.
  return std::min(*found->second + kFirstInstanceTimeout, now + time_left().value_or(2 * kFirstInstanceTimeout) / 2);
}

Task<Live<http::Endpoints>> ServiceResolver::resolve(std::string authority) {
  if (authority.find_first_of(".:") != std::string::npos) {
    http::AuthorityResolver names;
    Live<http::Endpoints> found = co_await names.resolve(std::move(authority));
    co_return found;
  }
  co_await check_name("service", authority);
  const TimePoint until = wait_deadline(authority);
  Live<http::Endpoints> found = co_await directory_->look_up(std::move(authority));
  if (found.get()->empty() && steady_now() < until)
    (void)co_await with_deadline(until, wait_for_an_address(found)).result();
  co_return found;
}

}  // namespace skerry::discovery
