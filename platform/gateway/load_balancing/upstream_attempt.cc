// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/load_balancing/upstream_attempt.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "skerry/http/http_error.h"
#include "skerry/http/internal/failing_endpoints.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::platform::gateway {
namespace {

bool is_no_success(const AttemptOutcome& outcome) {
  return outcome.error != nullptr || outcome.broke_off || http::internal::is_failing_status(outcome.status);
}

}  // namespace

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
  if (instance_ && pending_status_ != 0) judge({.status = pending_status_}, steady_now());
  if (breaker_) breaker_->ended(permit_, nullptr, steady_now());
  if (instance_) instance_->in_flight.fetch_sub(1, std::memory_order_relaxed);
}

void UpstreamAttempt::report(const AttemptOutcome& outcome, Upstream::TimePoint now) {
  if (latency_) latency_->observe(now, now - began_, is_no_success(outcome));
  judge(outcome, now);
}

void UpstreamAttempt::report_later(int status, Upstream::TimePoint now) {
  if (latency_) latency_->observe(now, now - began_, false);
  pending_status_ = status;
}

void UpstreamAttempt::report_broken_body() {
  if (pending_status_ != 0) report({.status = std::exchange(pending_status_, 0), .broke_off = true}, steady_now());
}

void UpstreamAttempt::report_abandoned(Upstream::TimePoint now) {
  const std::optional<OutlierSettings>& settings = upstream_->options().settings.outlier_detection;
  if (!settings || !settings->abandoned_after || now - began_ < *settings->abandoned_after) return;
  const Error silence = Error::deadline_exceeded("no response when the client gave up after {} ms",
                                                 std::chrono::floor<std::chrono::milliseconds>(now - began_).count());
  upstream_->record(*instance_, {.error = &silence}, client_, now);
}

void UpstreamAttempt::judge(const AttemptOutcome& outcome, Upstream::TimePoint now) {
  upstream_->record(*instance_, outcome, client_, now);
  instance_->failing_until.store(is_no_success(outcome) ? now + http::internal::kFailingPeriod : Upstream::TimePoint(),
                                 std::memory_order_relaxed);
  if (breaker_) std::exchange(breaker_, nullptr)->ended(permit_, &outcome, now);
}

}  // namespace skerry::platform::gateway
