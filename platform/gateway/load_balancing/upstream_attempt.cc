// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/load_balancing/upstream_attempt.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "skerry/http/http_error.h"
#include "skerry/http/internal/failing_endpoints.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::platform::gateway {

Result<UpstreamAttempt> UpstreamAttempt::begin(Upstream& upstream, const InstanceList& list, RouteBreakers* breakers,
                                               PickHistory& history, const http::Headers& request,
                                               Upstream::TimePoint now) {
  std::optional<std::chrono::nanoseconds> first_probe;
  while (InstancePtr instance = upstream.pick(list, history, request, now)) {
    std::shared_ptr<Breaker> breaker = breakers != nullptr ? breakers->of(*instance) : nullptr;
    if (!breaker || !breaker->is_enabled())
      return UpstreamAttempt(upstream, list, std::move(instance), nullptr, {}, history.client, now);
    Result<Breaker::Permit> permit = breaker->admit(history.client, now);
    if (permit) {
      return UpstreamAttempt(upstream, list, std::move(instance), std::move(breaker), *std::move(permit),
                             history.client, now);
    }
    const std::chrono::nanoseconds wait = retry_after(permit.error()).value_or(std::chrono::seconds(1));
    first_probe = std::min(wait, first_probe.value_or(wait));
    history.excluded.push_back(std::move(instance));
  }
  if (first_probe) {
    Error open = http::http_error(503, "the circuit breaker is open because too many requests failed; retry later");
    return fail(retry_after(*first_probe, std::move(open).with_detail("reason", "CIRCUIT_OPEN")));
  }
  if (list.instances.empty()) return fail(Error::unavailable("there is no endpoint for {}", upstream.name()));
  return fail(Error::unavailable("every instance of {} is switched off; see skerry ctl gateway", upstream.name()));
}

UpstreamAttempt::UpstreamAttempt(Upstream& upstream, const InstanceList& list, InstancePtr instance,
                                 std::shared_ptr<Breaker> breaker, Breaker::Permit permit, ClientKey client,
                                 Upstream::TimePoint now)
    : upstream_(&upstream),
      instance_(std::move(instance)),
      breaker_(std::move(breaker)),
      permit_(std::move(permit)),
      client_(client),
      latency_(upstream.latency_of(list, instance_)),
      began_(now) {
  instance_->in_flight.fetch_add(1, std::memory_order_relaxed);
}

UpstreamAttempt::~UpstreamAttempt() {
  if (breaker_) breaker_->ended(permit_, nullptr, steady_now());
  if (instance_) instance_->in_flight.fetch_sub(1, std::memory_order_relaxed);
}

void UpstreamAttempt::report(const AttemptOutcome& outcome, Upstream::TimePoint now) {
  upstream_->record(*instance_, outcome, client_, now);
  const bool failed = outcome.error != nullptr || outcome.status >= 500;
  instance_->failing_until.store(failed ? now + http::internal::kFailingPeriod : Upstream::TimePoint(),
                                 std::memory_order_relaxed);
  if (latency_) latency_->observe(now, now - began_, failed);
  if (breaker_) std::exchange(breaker_, nullptr)->ended(permit_, &outcome, now);
}

}  // namespace skerry::platform::gateway
