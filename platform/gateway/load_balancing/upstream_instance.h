// SPDX-License-Identifier: Apache-2.0
//
// What the gateway knows about the instances of an upstream.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "platform/gateway/protection/client_key.h"
#include "platform/gateway/protection/mechanism.h"
#include "skerry/discovery/internal/repeated_check.h"
#include "skerry/discovery/outlier.h"
#include "skerry/http/resolver.h"

namespace skerry::platform::gateway {

/// Shared by all workers and routes. Lives while its address is listed or in use.
struct UpstreamInstance {
  net::HostPort address;
  /// The address as text.
  std::string name;
  /// It is registered with a secure port, and the upstream has no TLS of its own.
  std::atomic<bool> is_secure{false};
  /// Trips briefly after a failure to connect. Switching it off drains the instance.
  MechanismPtr connection;
  /// The passive and the active health check. Null if not configured.
  MechanismPtr ejection;
  MechanismPtr health;
  discovery::OutlierState outlier;
  /// Whose requests have failed since the last one that did not, and whom the ejection keeps away.
  std::atomic<ClientKey> failed_for{kNoClient};
  std::atomic<ClientKey> ejected_for{kEveryClient};
  std::atomic<std::uint32_t> in_flight{0};
  /// Until then, the balancer does not take the instance for idle (skerry/http/internal/failing_endpoints.h).
  std::atomic<Mechanism::TimePoint> failing_until{};
  /// Only the task of the active health check uses it.
  discovery::CheckTally checks;

  bool is_unhealthy(Mechanism::TimePoint now) const { return health && health->is_active(now); }
  bool is_ejected(ClientKey client, Mechanism::TimePoint now) const {
    if (!ejection || !ejection->is_active(now)) return false;
    const ClientKey affected = ejected_for.load(std::memory_order_relaxed);
    return affected == kEveryClient || affected == client;
  }
};

using InstancePtr = std::shared_ptr<UpstreamInstance>;

class InstanceMeter;

/// An immutable snapshot, so that the list cannot change during a pick.
struct InstanceList {
  /// Null until the upstream has been resolved.
  std::shared_ptr<const http::Endpoints> endpoints = nullptr;
  /// Parallel to `endpoints`.
  std::vector<InstancePtr> instances = {};
  /// Likewise. They follow the ids, since a new process may have the address of the one before it.
  std::vector<std::shared_ptr<InstanceMeter>> meters = {};
};

}  // namespace skerry::platform::gateway
