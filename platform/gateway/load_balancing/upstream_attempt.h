// SPDX-License-Identifier: Apache-2.0
//
// UpstreamAttempt is one request's use of one instance. It counts as in flight until it is destroyed, and gives its
// breaker permit back even if the request is cancelled. Movable.
#pragma once

#include <memory>

#include "platform/gateway/load_balancing/route_breakers.h"
#include "platform/gateway/load_balancing/upstream.h"

namespace skerry::platform::gateway {

class UpstreamAttempt {
 public:
  /// Picks an instance whose breaker admits the request. `breakers` may be null. Fails with UNAVAILABLE, and with an
  /// HTTP status if the message is meant for the client.
  static Result<UpstreamAttempt> begin(Upstream& upstream, const InstanceList& list, RouteBreakers* breakers,
                                       PickHistory& history, const http::Headers& request, Upstream::TimePoint now);
  UpstreamAttempt(UpstreamAttempt&&) noexcept = default;
  UpstreamAttempt& operator=(UpstreamAttempt&&) = delete;
  ~UpstreamAttempt();

  const InstancePtr& instance() const { return instance_; }
  /// Tells the passive health check, the balancer and the breaker. Call it at most once.
  void report(const AttemptOutcome& outcome, Upstream::TimePoint now);
  /// Instead of report(), for a response that has begun well. It is reported when the attempt is destroyed.
  void report_later(int status, Upstream::TimePoint now);
  /// Makes that response a failure. Does nothing without report_later().
  void report_broken_body();
  /// Instead of report(), if the client gave up while the instance had the whole request. Tells only the passive health
  /// check, and only after `abandoned_after`.
  void report_abandoned(Upstream::TimePoint now);

 private:
  UpstreamAttempt(Upstream& upstream, const InstanceList& list, InstancePtr instance, std::shared_ptr<Breaker> breaker,
                  Breaker::Permit permit, ClientKey client, Upstream::TimePoint now);
  void judge(const AttemptOutcome& outcome, Upstream::TimePoint now);

  Upstream* upstream_;
  InstancePtr instance_;
  std::shared_ptr<Breaker> breaker_;
  Breaker::Permit permit_;
  ClientKey client_;
  std::shared_ptr<discovery::EndpointLoad> latency_;
  Upstream::TimePoint began_;
  /// The status that report_later() holds back, or 0.
  int pending_status_ = 0;
};

}  // namespace skerry::platform::gateway
