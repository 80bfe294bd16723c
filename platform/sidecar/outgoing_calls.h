// SPDX-License-Identifier: Apache-2.0
//
// OutgoingCalls makes a program's calls to other services: discovery, balancing, retries and mutual TLS come from the
// Service's client, and each target gets a concurrency limit and a circuit breaker, which one failing path
// cannot open for the others.
//
// If six of the last eight failures had one method and path, only those calls are rejected. Path segments with a digit
// count as equal. Three successful probes close a breaker. Breakers, metrics and the spans of gRPC calls end when the
// response starts, so they miss an error that a stream reports later.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "platform/project/sidecar_settings.h"
#include "platform/sidecar/relay.h"
#include "skerry/async/sync.h"
#include "skerry/resilience/internal/fair_breaker.h"

namespace skerry::platform {

/// Thread-safe.
class OutgoingCalls {
 public:
  /// Beyond this many targets, those without a running call are forgotten.
  static constexpr std::size_t kMaxTargets = 1024;

  /// `client` are the options of the Service's client. `settings` and `telemetry` must outlive this object.
  OutgoingCalls(const SidecarSettings& settings, http::ClientOptions client, telemetry::Telemetry& telemetry);

  /// Sends the request to its authority.
  Task<http::Response> call(http::Request request);

 private:
  struct Target {
    Target(std::size_t max_calls, CircuitBreakerPolicy policy)
        : slots(max_calls), breaker(std::move(policy), internal::FairBreaker::kRememberedFailures) {}
    Semaphore slots;
    internal::FairBreaker breaker;
  };

  std::shared_ptr<Target> target(const std::string& authority);
  Task<http::Response> call_protected(http::Request request);

  const SidecarSettings& settings_;
  Relay relay_;
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<Target>> targets_;
};

}  // namespace skerry::platform
