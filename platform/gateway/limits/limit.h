// SPDX-License-Identifier: Apache-2.0
//
// A Limit is one rate limit, quota or concurrency limit of a route, counted in this process. The counters are in a
// gateway-wide table under the limit's identity, so they survive reloads. Immutable and thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "platform/gateway/limits/counter_table.h"
#include "platform/gateway/limits/limit_settings.h"
#include "platform/gateway/protection/mechanism.h"
#include "platform/gateway/stage/request_context.h"

namespace skerry::platform::gateway {

struct GatewayOptions;
class Limit;
class Setup;

/// What one request has taken from one limit.
struct LimitCharge {
  const Limit* limit = nullptr;
  std::uint64_t key = 0;
  LimitDecision decision = {};
};

class Limit {
 public:
  /// `ordinal` counts the route's unnamed limits of the same kind and source, from 1.
  Limit(Setup& setup, const Route& route, LimitSettings settings, int ordinal);

  const LimitSettings& settings() const { return settings_; }
  /// The name that clients see.
  const std::string& policy_name() const { return policy_name_; }
  /// The limit's item in RateLimit-Policy.
  const std::string& policy() const { return policy_; }
  bool is_enabled() const { return mechanism_->is_enabled(); }

  LimitCharge charge(const RequestContext& context) const;
  void refund(const LimitCharge& charge) const;
  /// Names the request's counter in the same way in every gateway, without revealing the client.
  std::string shared_key(const RequestContext& context) const;
  /// Records a rejection and returns the error for the client.
  Error reject() const;

 private:
  /// Of the chain that owns this limit.
  const GatewayOptions* options_;
  LimitSettings settings_;
  std::string policy_name_;
  std::string policy_;
  Error rejection_;
  std::string identity_;
  std::uint64_t hash_key_;
  std::shared_ptr<CounterTable> table_;
  MechanismPtr mechanism_;
};

}  // namespace skerry::platform::gateway
