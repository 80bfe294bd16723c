// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/retry.h"

#include "skerry/http/client/send.h"
#include "skerry/http/http_error.h"
#include "skerry/http/response_error.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::http::internal {
namespace {

/// Returns the error for a response with a retryable status, otherwise nullopt.
std::optional<Error> passing_refusal(const Response& response) {
  if (response.status != 429 && response.status != 502 && response.status != 503 && response.status != 504) {
    return std::nullopt;
  }
  Error refused = Error::unavailable("the server returned {}", response.status);
  const std::optional<std::chrono::nanoseconds> pause = wanted_pause(response.headers);
  return pause ? retry_after(*pause, std::move(refused)) : std::move(refused);
}

/// The retry state of one request.
class Attempts {
 public:
  /// Both arguments must outlive this object.
  Attempts(const ClientCall& call, const Request& request)
      : call_(call),
        request_(request),
        repeatable_(is_idempotent(request.method)),
        budget_(call.pool->retry_budget(request)) {}

  /// The client's policy, adjusted for whether the request is always retryable or only if no server saw it.
  RetryPolicy policy() const {
    RetryPolicy policy = *call_.options().retry;
    if (policy.budget == nullptr) policy.budget = budget_.get();
    if (!repeatable_) policy.retryable = is_retry_safe;
    return policy;
  }

  Task<Response> next() {
    refusal_.reset();
    Result<Response> response = co_await send_once(call_, copy_of(request_)).result();
    maybe_processed_ = maybe_processed_ || response || !is_retry_safe(response.error());
    std::optional<Error> refused = response && repeatable_ ? passing_refusal(*response) : std::nullopt;
    if (!refused) co_return co_await std::move(response);
    refusal_ = *std::move(response);
    co_return *std::move(refused);
  }

  /// The result once retries stop: the last response, or else the error.
  Result<Response> give_up(Error last) {
    if (refusal_) return *std::move(refusal_);
    return fail(maybe_processed_ ? after_attempt(std::move(last)) : std::move(last));
  }

 private:
  const ClientCall& call_;
  const Request& request_;
  const bool repeatable_;
  const std::shared_ptr<RetryBudget> budget_;
  std::optional<Response> refusal_;
  bool maybe_processed_ = false;
};

}  // namespace

Task<Response> send_with_retries(ClientCall call, Request request) {
  if (!request.body.is_complete()) co_return co_await send_once(std::move(call), std::move(request));
  Attempts attempts(call, request);
  Result<Response> response = co_await retry(attempts.policy(), [&] { return attempts.next(); }).result();
  if (!response) response = attempts.give_up(std::move(response).error());
  co_return co_await std::move(response);
}

}  // namespace skerry::http::internal
