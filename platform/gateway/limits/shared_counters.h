// SPDX-License-Identifier: Apache-2.0
//
// SharedCounters counts requests in Redis, for several gateways together. One script checks and charges all of a
// stage's limits atomically, by Redis's clock. Thread-safe.
#pragma once

#include <chrono>
#include <memory>
#include <span>
#include <string>

#include "platform/gateway/limits/limit.h"
#include "skerry/redis/client.h"

namespace skerry::platform::gateway {

class SharedCounters final : public Component {
 public:
  SharedCounters(redis::Client client, const LimitStoreSettings& settings, MechanismPtr mechanism);
  /// Returns null if no Redis is configured.
  static Result<std::shared_ptr<SharedCounters>> of(Setup& setup);

  /// Replaces the local decisions of shared limits with Redis's. If Redis fails, it leaves them and succeeds.
  Task<> charge(RequestContext* context, std::span<LimitCharge> charges);

 private:
  redis::Client client_;
  const std::string key_prefix_;
  const std::chrono::milliseconds timeout_;
  const std::chrono::milliseconds lease_time_;
  const MechanismPtr mechanism_;
};

}  // namespace skerry::platform::gateway
