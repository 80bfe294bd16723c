// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/load_balancing/route_breakers.h"

#include <utility>

namespace skerry::platform::gateway {

RouteBreakers::RouteBreakers(std::string route, BreakerSettings settings, std::shared_ptr<Upstream> upstream,
                             std::shared_ptr<MechanismBoard> board)
    : route_(std::move(route)),
      settings_(std::move(settings)),
      upstream_(std::move(upstream)),
      board_(std::move(board)) {}

const std::string& RouteBreakers::key_of(const UpstreamInstance& instance) const {
  return settings_.per_instance ? instance.name : upstream_->name();
}

std::shared_ptr<Breaker> RouteBreakers::of(const UpstreamInstance& instance) {
  const std::string& key = key_of(instance);
  const std::lock_guard lock(mutex_);
  std::shared_ptr<Breaker>& breaker = breakers_[key];
  if (!breaker)
    breaker = std::make_shared<Breaker>(settings_, board_->get("circuit_breaker", route_ + "@" + key, "closed"));
  return breaker;
}

Task<> RouteBreakers::run() {
  Live<InstanceList>::Watcher watcher = upstream_->instances().watch();
  while (true) {
    follow_instances();
    (void)co_await watcher.changed();
  }
}

void RouteBreakers::follow_instances() {
  const std::shared_ptr<const InstanceList> list = upstream_->instances().get();
  std::map<std::string, std::shared_ptr<Breaker>> current;
  for (const InstancePtr& instance : list->instances) current[key_of(*instance)] = of(*instance);
  const std::lock_guard lock(mutex_);
  breakers_.swap(current);
}

}  // namespace skerry::platform::gateway
