// SPDX-License-Identifier: Apache-2.0
//
// RouteBreakers holds the circuit breakers of one route to one upstream. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "platform/gateway/load_balancing/upstream.h"
#include "platform/gateway/protection/breaker.h"

namespace skerry::platform::gateway {

class RouteBreakers final : public Component {
 public:
  RouteBreakers(std::string route, BreakerSettings settings, std::shared_ptr<Upstream> upstream,
                std::shared_ptr<MechanismBoard> board);

  std::shared_ptr<Breaker> of(const UpstreamInstance& instance);
  /// Adds and removes breakers as instances come and go.
  Task<> run() override;

 private:
  void follow_instances();
  const std::string& key_of(const UpstreamInstance& instance) const;

  const std::string route_;
  const BreakerSettings settings_;
  const std::shared_ptr<Upstream> upstream_;
  const std::shared_ptr<MechanismBoard> board_;
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<Breaker>> breakers_;
};

}  // namespace skerry::platform::gateway
