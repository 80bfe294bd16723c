// SPDX-License-Identifier: Apache-2.0
//
// Forwarder sends one request upstream and returns the response, with the retries and timeouts of its route. The
// route's deadline limits the wait for the response to start, over all attempts. It counts from the end of the request
// body, so a slow client does not use it up, and it does not cut off a streaming response. Use it on one worker.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "platform/gateway/forwarder_limits.h"
#include "platform/gateway/forwarding/forwarded_head.h"
#include "platform/gateway/forwarding/request_pump.h"
#include "platform/gateway/load_balancing/upstream_attempt.h"
#include "platform/gateway/stage/request_context.h"

namespace skerry::platform::gateway {

/// How one route forwards to one upstream.
struct ForwardingPlan {
  const Route* route;
  const ProtectionKeys* protection;
  ForwarderLimits limits;
  /// Without the request ID.
  ForwardedRules rules;
  /// The size limit for each message of a gRPC call.
  std::uint64_t max_message_bytes;
  std::shared_ptr<Upstream> upstream;
  MeasuredRoute measured;
  /// Null if the route has none.
  std::shared_ptr<RouteBreakers> breakers = nullptr;

  bool preserves_host() const {
    const UpstreamSettings& settings = upstream->options().settings;
    return settings.host.empty() && settings.preserve_host.value_or(route->sends_clients_host());
  }
};

class Forwarder {
 public:
  /// Both arguments must outlive this.
  Forwarder(const ForwardingPlan& plan, RequestContext& context);
  /// Cancels the upstream request, unless a response has taken it over.
  ~Forwarder();
  Forwarder(const Forwarder&) = delete;
  Forwarder& operator=(const Forwarder&) = delete;

  /// Returns the upstream's response, whose body is streamed unless it arrived with the headers. Only an error with an
  /// HTTP status, such as for a body that is too large, is fit to show to the client.
  Task<http::Response> forward();
  /// Instead of forward(): the head that it would send, without the trace.
  http::RequestHead preview() const;

 private:
  using Timeout = std::optional<std::chrono::nanoseconds>;
  using TimePoint = std::chrono::steady_clock::time_point;

  void set_timeouts();
  void take_body();
  http::RequestHead request_head() const;
  Task<http::ResponseHead> exchange_heads(http::RequestHead* head);
  Task<http::ResponseHead> open_tunnel(http::RequestHead* head);
  /// Starts the attempt, with the timeout that is nearest.
  Task<http::ResponseHead> send(http::RequestHead* head);
  bool may_be_caused_by_client(const AttemptOutcome& outcome) const;
  bool is_judged_by_its_body(const http::ResponseHead& head) const;
  /// Tells the instance's health checks and breaker how the attempt ended.
  void report(const AttemptOutcome& outcome);
  void report_abandoned();
  void measure(const AttemptOutcome& outcome, std::chrono::nanoseconds duration) const;
  bool is_repeatable() const;
  /// Returns the delay before the next attempt, or nullopt if this one is final.
  Timeout retry_delay(const Result<http::ResponseHead>& head, const AttemptOutcome& outcome, std::size_t instances);
  void abandon_attempt();
  /// Names the gateway's own limit if the request got no connection because of it.
  Error explain(Error error) const;
  http::Response respond(http::ResponseHead head);

  const ForwardingPlan& plan_;
  Upstream& upstream_;
  RequestContext& context_;
  const bool is_upgrade_;
  /// The request is a gRPC call that this upstream could serve, and is exempt from the limits that would cut a stream.
  const bool may_stream_;

  Timeout total_timeout_;
  Timeout first_byte_timeout_;
  Timeout idle_timeout_;
  /// The total timeout is the client's grpc-timeout, so its expiry says nothing about the instance.
  bool client_set_timeout_ = false;
  /// The attempt in progress is limited by the first-byte timeout rather than the total one.
  bool awaits_first_byte_ = false;
  /// Still set at the end if the request was cancelled during an attempt.
  bool awaits_head_ = false;
  TimePoint start_;
  /// As of the last wait.
  TimePoint now_;

  /// For a streamed body.
  std::shared_ptr<RequestPump> pump_;
  /// For a fully buffered body.
  std::string bytes_;
  http::Headers trailers_;

  /// Those of the latest attempt. The list keeps the meter alive.
  std::shared_ptr<const InstanceList> list_;
  const std::shared_ptr<InstanceMeter>* meter_ = nullptr;
  PickHistory history_;
  /// The attempts that no instance has seen, and the others.
  std::size_t unsent_ = 0;
  std::uint32_t sent_ = 0;
  std::optional<UpstreamAttempt> attempt_;
  std::shared_ptr<http::Exchange> exchange_;
  /// The response to a request for an upgrade.
  std::unique_ptr<http::Response> upgraded_;
};

}  // namespace skerry::platform::gateway
