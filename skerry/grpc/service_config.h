// SPDX-License-Identifier: Apache-2.0
//
// ServiceConfig: what the callers of a service do unless they say otherwise: how long they wait, whether they wait for
// a server to come up, how large messages may be, and when they call again. The document is gRPC's own
// (service_config.md, gRFC A6), so that one serves the callers in all languages:
//
//   {"methodConfig": [
//      {"name": [{"service": "shop.UserService"}], "timeout": "0.5s", "waitForReady": true},
//      {"name": [{"service": "shop.UserService", "method": "GetUser"}], "timeout": "0.2s",
//       "retryPolicy": {"maxAttempts": 3, "initialBackoff": "0.05s", "maxBackoff": "1s", "backoffMultiplier": 2,
//                       "retryableStatusCodes": ["UNAVAILABLE"]}}],
//    "retryThrottling": {"maxTokens": 10, "tokenRatio": 0.1}}
//
// The most exact name counts, alone: an entry for a method takes nothing from that for its service.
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

/// The most attempts of one call; a policy with more means these (gRFC A6, "Validation of retryPolicy").
inline constexpr int kCallAttemptsMax = 5;

/// When a call is made again that ended before the server had begun to answer.
struct CallRetryPolicy {
  /// In all, the first one included.
  int attempts = 1;
  BackoffPolicy backoff = {};
  /// Bit n is set for the code with the number n.
  std::uint32_t codes = 0;

  bool has(Code code) const { return (codes >> static_cast<unsigned>(code) & 1U) != 0; }
  /// The equivalent RetryPolicy, for example to pass to retry().
  RetryPolicy to_policy() const;
};

struct MethodConfig {
  /// The deadline of a call, unless its task has an earlier one.
  std::optional<std::chrono::nanoseconds> timeout = std::nullopt;
  /// Counts where the call's options say nothing.
  std::optional<bool> wait_for_ready = std::nullopt;
  /// The largest messages, before compression; RESOURCE_EXHAUSTED for more.
  std::optional<std::size_t> request_message_bytes_max = std::nullopt;
  std::optional<std::size_t> response_message_bytes_max = std::nullopt;
  std::optional<CallRetryPolicy> retry = std::nullopt;
};

class ServiceConfig {
 public:
  /// Changes nothing about any call.
  ServiceConfig() = default;
  /// INVALID_ARGUMENT that names what is wrong. What gRPC's document has beyond this is ignored.
  static Result<ServiceConfig> parse(std::string_view json);

  /// What the document says of the method; null for nothing. Valid while this object lives.
  const MethodConfig* find(const Method& method) const;
  /// Shared by all calls that are made with this document; null without "retryThrottling".
  RetryBudget* throttle() const { return throttle_.get(); }

 private:
  /// By "/service/method", "/service/" and "".
  std::map<std::string, std::shared_ptr<const MethodConfig>, std::less<>> methods_;
  std::shared_ptr<RetryBudget> throttle_;
};

/// The attempts of one call by gRPC's rules (gRFC A6). Pure: time and randomness are handed in.
class CallRetry {
 public:
  /// Both outlive the object; `throttle` may be null.
  CallRetry(const CallRetryPolicy& policy, RetryBudget* throttle) : policy_(policy), throttle_(throttle) {}

  /// After an attempt that failed with this code: how long to wait before the next one, or nothing when the failure is
  /// final. `pushback` is the server's `grpc-retry-pushback-ms`: so many milliseconds from now, and never for anything
  /// that is not a number of them.
  std::optional<std::chrono::nanoseconds> next_delay(Code code, std::optional<std::string_view> pushback,
                                                     double random = random_fraction());
  void succeeded() const {
    if (throttle_ != nullptr) throttle_->succeeded();
  }

 private:
  const CallRetryPolicy& policy_;
  RetryBudget* throttle_;
  int attempts_ = 0;
  /// Since the server last said when to come.
  std::uint32_t failures_in_row_ = 0;
};

}  // namespace skerry::grpc
