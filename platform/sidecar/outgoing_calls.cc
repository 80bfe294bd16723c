// SPDX-License-Identifier: Apache-2.0
#include "platform/sidecar/outgoing_calls.h"

#include <functional>
#include <limits>
#include <ranges>
#include <utility>

#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/http/internal/client_error.h"
#include "skerry/http/limit.h"

namespace skerry::platform {
namespace {

http::ClientOptions call_client_options(http::ClientOptions options, const SidecarSettings& settings) {
  options.first_byte_timeout = settings.call_timeout;
  options.retry.emplace().attempts = settings.call_attempts;
  return options;
}

// The method and the path. A segment with a digit is taken for an ID, except in the name of a gRPC method.
internal::FairBreaker::Source operation_of(const http::Request& request) {
  if (is_grpc_request(request)) return std::hash<std::string_view>()(request.path());
  std::string operation = request.method;
  for (const auto part : request.path() | std::views::split('/')) {
    const std::string_view segment(part.begin(), part.end());
    operation.append("/").append(segment.find_first_of("0123456789") == std::string_view::npos ? segment : "*");
  }
  return std::hash<std::string>()(operation);
}

}  // namespace

OutgoingCalls::OutgoingCalls(const SidecarSettings& settings, http::ClientOptions client,
                             telemetry::Telemetry& telemetry)
    : settings_(settings),
      relay_(call_client_options(std::move(client), settings), telemetry, telemetry::SpanKind::kClient) {}

std::shared_ptr<OutgoingCalls::Target> OutgoingCalls::target(const std::string& authority) {
  std::lock_guard lock(mutex_);
  if (const auto found = targets_.find(authority); found != targets_.end()) return found->second;
  if (targets_.size() >= kMaxTargets)
    std::erase_if(targets_, [](auto& entry) { return entry.second.use_count() == 1; });
  CircuitBreakerPolicy policy{.min_calls = settings_.breaker_min_calls, .open_time = settings_.breaker_open_time};
  if (policy.min_calls == 0) policy.min_calls = std::numeric_limits<std::uint32_t>::max();
  return targets_[authority] = std::make_shared<Target>(settings_.max_concurrent_calls, std::move(policy));
}

Task<http::Response> OutgoingCalls::call(http::Request request) {
  std::string peer = request.authority;
  return relay_.observe(std::move(request), std::move(peer),
                        [this](http::Request observed) { return call_protected(std::move(observed)); });
}

Task<http::Response> OutgoingCalls::call_protected(http::Request request) {
  const std::string peer = request.authority;
  const std::shared_ptr<Target> guards = target(peer);
  if (!guards->slots.try_acquire()) {
    co_return http::limit_error("max_concurrent_calls", 429, "{} calls are already waiting for {}; retry later",
                                settings_.max_concurrent_calls, peer);
  }
  const Defer free_slot([&guards] { guards->slots.release(); });
  auto permit = guards->breaker.admit(operation_of(request), steady_now());
  if (!permit) co_return std::move(permit).error().annotate(peer);
  auto outcome = CircuitBreaker::Outcome::kUnknown;
  const Defer report([&] { guards->breaker.ended(*permit, outcome, steady_now()); });
  Result<http::Response> response = co_await relay_.send(std::move(request), std::nullopt).result();
  // The caller is the sidecar's own program.
  if (!response) response = fail(http::internal::with_message_shown(response.error()));
  const int status = outcome_status(response);
  // 501 is the caller's mistake.
  outcome = status >= 500 && status != 501 ? CircuitBreaker::Outcome::kFailed : CircuitBreaker::Outcome::kSucceeded;
  if (!response) co_return std::move(response).error().annotate("cannot call " + peer);
  co_return *std::move(response);
}

}  // namespace skerry::platform
