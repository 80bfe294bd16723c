// SPDX-License-Identifier: Apache-2.0
//
// A service's side of discovery: its own registration, and the resolver of its clients.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "skerry/base/internal/throttle.h"
#include "skerry/discovery/directory.h"
#include "skerry/discovery/internal/service_resolver.h"
#include "skerry/service/lifecycle/task_queue.h"
#include "skerry/service/service_options.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::internal {

/// Adds what the options say about the instance.
discovery::Instance with_traits(discovery::Instance instance, const ServiceOptions& options);

class ServiceDiscovery {
 public:
  /// Returns null if the options name no registry. `etcd` is the client for --etcd, or null. The references must
  /// outlive the result.
  static Result<std::unique_ptr<ServiceDiscovery>> open(const ServiceOptions& options,
                                                        std::shared_ptr<etcd::Client> etcd,
                                                        telemetry::Telemetry& telemetry,
                                                        const ReadEnvironment& environment);
  ServiceDiscovery(const ServiceOptions& options, std::shared_ptr<discovery::Registry> registry,
                   telemetry::Telemetry& telemetry);

  /// The first call queues the registry watch. `service`, if not empty, is looked up before its first call. Not
  /// thread-safe.
  std::shared_ptr<http::Resolver> resolver(TaskQueue& watches, const std::string& service);
  /// Call resolver() first. Thread-safe, like may_warn().
  Task<std::uint32_t> count_slots(std::string service);
  /// True at most once in ten seconds.
  bool may_warn() { return warnings_.allows(); }
  /// Keeps the instance registered until cancelled. Sets `registered` after the
  /// first registration and never resets it: a registry outage must not take every instance out of rotation.
  Task<> keep_registered(Live<discovery::Instance> instance, Live<bool> registered);

 private:
  const ServiceOptions& options_;
  const std::string url_;
  const std::shared_ptr<discovery::Registry> registry_;
  telemetry::Telemetry& telemetry_;
  std::shared_ptr<discovery::Directory> directory_;
  std::shared_ptr<discovery::ServiceResolver> resolver_;
  skerry::internal::Throttle warnings_{std::chrono::seconds(10)};
};

}  // namespace skerry::internal
