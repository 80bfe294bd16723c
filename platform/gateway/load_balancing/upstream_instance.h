// SPDX-License-Identifier: Apache-2.0
//
// What the gateway knows about the instances of an upstream.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "platform/gateway/protection/mechanism.h"
#include "skerry/discovery/outlier.h"
#include "skerry/http/resolver.h"

namespace skerry::platform::gateway {

/// Shared by all workers and routes. Lives while its address is listed or in use.
struct UpstreamInstance {
  net::HostPort address;
  /// The address as text.
  std::string name;
  /// Trips briefly after a failure to connect. Switching it off drains the instance.
  MechanismPtr connection;
  /// The passive and the active health check. Null if not configured.
  MechanismPtr ejection;
  MechanismPtr health;
  discovery::OutlierState outlier;
  std::atomic<std::uint32_t> in_flight{0};
  /// Consecutive active checks that contradict `health`. Only the checker's task uses it.
  std::uint32_t contrary_checks = 0;

  bool passes_checks(Mechanism::TimePoint now) const {
    return !(ejection && ejection->is_active(now)) && !(health && health->is_active(now));
  }
};

using InstancePtr = std::shared_ptr<UpstreamInstance>;

/// An immutable snapshot, so that the list cannot change during a pick.
struct InstanceList {
  /// Null until the upstream has been resolved.
  std::shared_ptr<const http::Endpoints> endpoints = nullptr;
  /// Parallel to `endpoints`.
  std::vector<InstancePtr> instances = {};
};

}  // namespace skerry::platform::gateway
