// SPDX-License-Identifier: Apache-2.0
//
// ServiceConfig holds the call defaults for a service: timeout, wait-for-ready, message size limits and retries. The
// format is gRPC's standard service config (service_config.md, gRFC A6), so one document works for clients in every
// language:
//
//   {"methodConfig": [
//      {"name": [{"service": "shop.UserService"}], "timeout": "0.5s", "waitForReady": true},
//      {"name": [{"service": "shop.UserService", "method": "GetUser"}], "timeout": "0.2s",
//       "retryPolicy": {"maxAttempts": 3, "initialBackoff": "0.05s", "maxBackoff": "1s", "backoffMultiplier": 2,
//                       "retryableStatusCodes": ["UNAVAILABLE"]}}],
//    "retryThrottling": {"maxTokens": 10, "tokenRatio": 0.1}}
//
// Only the most specific entry applies: a method's entry inherits nothing from its service's entry.
//
// Service::client logs an invalid config, and keeps the last valid one. A stream of requests is retried only if no
// request has been sent. A server sets the delay before a retry by failing with retry_after()
// (skerry/resilience/retry_after.h), which is sent as grpc-retry-pushback-ms.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/base/result.h"
#include "skerry/grpc/method.h"
#include "skerry/resilience/retry_state.h"

namespace skerry::grpc {

/// A policy's attempts are clamped to this value (gRFC A6, "Validation of retryPolicy").
inline constexpr int kCallAttemptsMax = 5;

/// The "retryPolicy" of a service config. Applies to calls that fail before the server starts to respond.
struct CallRetryPolicy {
  /// The maximum number of attempts, including the first.
  int attempts = 1;
  BackoffPolicy backoff = {};
  /// The retryable status codes: bit n is set for code n.
  std::uint32_t codes = 0;

  bool has(Code code) const { return (codes >> static_cast<unsigned>(code) & 1U) != 0; }
  /// The equivalent RetryPolicy, for example to pass to retry().
  RetryPolicy to_policy() const;
};

struct MethodConfig {
  /// The call's timeout. An earlier deadline of the calling task takes precedence.
  std::optional<std::chrono::nanoseconds> timeout = std::nullopt;
  /// Applies unless the call's options set it.
  std::optional<bool> wait_for_ready = std::nullopt;
  /// The maximum message sizes before compression. Larger messages fail with RESOURCE_EXHAUSTED.
  std::optional<std::size_t> request_message_bytes_max = std::nullopt;
  std::optional<std::size_t> response_message_bytes_max = std::nullopt;
  std::optional<CallRetryPolicy> retry = std::nullopt;
};

class ServiceConfig {
 public:
  /// An empty config, which affects no call.
  ServiceConfig() = default;
  /// Parses a JSON service config and ignores unsupported settings. Fails with INVALID_ARGUMENT, naming the problem.
  static Result<ServiceConfig> parse(std::string_view json);

  /// Returns the method's settings, or null if there are none. Valid as long as this object.
  const MethodConfig* find(const Method& method) const;
  /// The retry budget shared by all calls that use this config. Null without "retryThrottling".
  RetryBudget* throttle() const { return throttle_.get(); }

 private:
  /// Keyed by "/service/method", "/service/" or "".
  std::map<std::string, std::shared_ptr<const MethodConfig>, std::less<>> methods_;
  std::shared_ptr<RetryBudget> throttle_;
};

/// Tracks the attempts of one call, adding gRPC's pushback rules (gRFC A6) to RetryPolicy. Pure: randomness is passed
/// in. Not thread-safe.
class CallRetry {
 public:
  /// Both arguments must outlive the object. `throttle` may be null.
  CallRetry(const CallRetryPolicy& policy, RetryBudget* throttle) : policy_(policy), throttle_(throttle) {}

  /// Records a failed attempt and returns the delay before the next one, or nullopt if the failure is final. `pushback`
  /// is the server's `grpc-retry-pushback-ms`: a number of milliseconds sets the delay, and any other value forbids a
  /// retry.
  std::optional<std::chrono::nanoseconds> next_delay(Code code, std::optional<std::string_view> pushback,
                                                     double random = random_fraction());
  void succeeded() const {
    if (throttle_ != nullptr) throttle_->succeeded();
  }

 private:
  const CallRetryPolicy& policy_;
  RetryBudget* throttle_;
  int attempts_ = 0;
  /// Failures since the last pushback.
  std::uint32_t failures_in_row_ = 0;
};

}  // namespace skerry::grpc
