// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/forwarding/forwarder.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "platform/gateway/forwarding/effective_status.h"
#include "platform/gateway/forwarding/upstream_body.h"
#include "platform/gateway/load_balancing/upstream_client.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/grpc/internal/limited_messages.h"
#include "skerry/grpc/timeout.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/client_span.h"
#include "skerry/http/internal/fixed_name_tls_client.h"
#include "skerry/http/internal/unsent.h"
#include "skerry/http/limit.h"
#include "skerry/http/tunnel.h"
#include "skerry/http/websocket.h"

namespace skerry::platform::gateway {
namespace {

/// A longer grpc-timeout is treated as no timeout.
constexpr std::chrono::hours kMaxGrpcTimeout{24 * 365};
constexpr int kMaxRetryBackoffFactor = 10;
constexpr std::size_t kMaxUpgradeBodyBytes = 1024 * 1024;

template <class T>
std::optional<T> number_in(const http::Headers& headers, std::string_view name) {
  const std::optional<std::string_view> text = headers.get(name);
  T number = 0;
  if (!text || std::from_chars(text->data(), text->data() + text->size(), number).ec != std::errc())
    return std::nullopt;
  return number;
}

AttemptOutcome outcome_of(const Result<http::ResponseHead>& head, bool is_grpc) {
  if (!head) return {.error = &head.error()};
  return {.status = effective_status(*head, is_grpc)};
}

bool is_event_stream(const http::Headers& headers) {
  return headers.get("content-type").value_or("").starts_with("text/event-stream");
}

/// A gRPC path ends in /SERVICE/METHOD.
bool names_service_and_method(std::string_view path) { return path.rfind('/') > 0 && !path.ends_with('/'); }

/// Whether the request was waiting for one of the gateway's connections to become free.
bool found_pool_full(const Error& error) {
  return http::internal::was_cancelled_unsent(error) && error.cause() != nullptr &&
         error.cause()->code() == Code::kResourceExhausted;
}

}  // namespace

Forwarder::Forwarder(const ForwardingPlan& plan, RequestContext& context)
    : plan_(plan),
      upstream_(*plan.upstream),
      context_(context),
      is_upgrade_(context.passes_upgrade || http::asks_for_websocket(context.request)),
      may_stream_(context.is_grpc && upstream_.options().protocol == http::Protocol::kHttp2 &&
                  names_service_and_method(context.request.path())) {
  history_.client = client_key_of(context.client_address);
  history_.sticky_key = context.sticky_key;
  set_timeouts();
}

Forwarder::~Forwarder() {
  if (awaits_head_) {
    report_abandoned();
    (*meter_)->count(plan_.measured, kAttemptCancelled, steady_now() - now_);
  }
  if (pump_) pump_->stop();
  if (exchange_) exchange_->cancel();
}

void Forwarder::set_timeouts() {
  // Unlike the plan's route, that of a converted JSON request always has a deadline.
  total_timeout_ = context_.route->deadline;
  if (!may_stream_) {
    total_timeout_ = total_timeout_.value_or(plan_.limits.deadline);
    idle_timeout_ = plan_.limits.max_response_silence;
  }
  if (const auto field = context_.is_grpc ? context_.request.headers.get("grpc-timeout") : std::nullopt) {
    const Timeout asked = grpc::parse_timeout(*field);
    client_set_timeout_ = asked && *asked < total_timeout_.value_or(kMaxGrpcTimeout);
    if (client_set_timeout_) total_timeout_ = asked;
  }
  const std::optional<TimeoutSettings>& timeouts = plan_.protection->timeouts;
  if (!timeouts || !upstream_.timeouts()->is_enabled()) return;
  first_byte_timeout_ = timeouts->first_byte;
  if (timeouts->idle) idle_timeout_ = timeouts->idle;
}

bool Forwarder::is_repeatable() const {
  const std::optional<RetrySettings>& retry = plan_.protection->retry;
  return retry && std::ranges::count(retry->methods, context_.request.method) > 0;
}

void Forwarder::take_body() {
  http::Body body = std::move(context_.request.body);
  if (body.is_complete()) {
    bytes_ = body.take_bytes();
    trailers_ = body.take_trailers();
    return;
  }
  if (may_stream_) body = grpc::internal::limit_each_message(std::move(body), plan_.max_message_bytes);
  awaits_first_byte_ = first_byte_timeout_ && (!total_timeout_ || *first_byte_timeout_ < *total_timeout_);
  pump_ = std::make_shared<RequestPump>(std::move(body), awaits_first_byte_ ? first_byte_timeout_ : total_timeout_,
                                        idle_timeout_);
}

http::RequestHead Forwarder::request_head() const {
  ForwardedRules rules = plan_.rules;
  rules.request_id = context_.request_id;
  http::RequestHead head = forwarded_request(context_.request, *plan_.route, rules);
  const UpstreamOptions& options = upstream_.options();
  head.scheme = options.scheme;
  if (!options.settings.host.empty()) {
    head.authority = options.settings.host;
  } else if (options.settings.preserve_host) {
    const std::string& asked = context_.request.authority;
    head.authority = *options.settings.preserve_host && !asked.empty() ? asked : options.authority;
  }
  if (context_.passes_upgrade) (void)head.headers.set("upgrade", context_.upgrade);
  if (!trailers_.empty()) {
    // Over HTTP/1.1, only a chunked body can have trailers.
    head.headers.remove("content-length");
  } else if (!bytes_.empty()) {
    (void)head.headers.set("content-length", std::to_string(bytes_.size()));
  }
  return head;
}

http::RequestHead Forwarder::preview() const {
  http::RequestHead head = request_head();
  for (const RequestContext::HeaderEdit& edit : context_.header_edits) edit(context_, head.headers);
  return head;
}

Task<http::Response> Forwarder::forward() {
  http::Body& body = context_.request.body;
  if (!body.is_complete() && body.size() && is_repeatable() &&
      *body.size() <= plan_.protection->retry->max_body_bytes) {
    std::string bytes = co_await body.read_all(plan_.protection->retry->max_body_bytes);
    body = http::Body(std::move(bytes), body.take_trailers());
  }
  if (context_.passes_upgrade) bytes_ = co_await body.read_all(kMaxUpgradeBodyBytes);
  if (!is_upgrade_) take_body();
  start_ = now_ = steady_now();
  while (true) {
    list_ = upstream_.instances().get();
    if (list_->instances.empty()) {
      (void)co_await upstream_.resolve();
      list_ = upstream_.instances().get();
    }
    http::RequestHead request = request_head();
    http::internal::ClientSpan span(request, upstream_.options().authority);
    for (const RequestContext::HeaderEdit& edit : context_.header_edits) edit(context_, request.headers);
    Result<UpstreamAttempt> attempt =
        UpstreamAttempt::begin(upstream_, *list_, plan_.breakers.get(), history_, request.headers, now_);
    if (!attempt) span.finish(&attempt.error(), 0);
    attempt_.emplace(co_await std::move(attempt));
    const auto picked = std::ranges::find(list_->instances, attempt_->instance()) - list_->instances.begin();
    meter_ = &list_->meters[static_cast<std::size_t>(picked)];
    span.set_instance(attempt_->instance()->address.host, attempt_->instance()->address.port);
    if (attempt_->instance()->is_secure.load(std::memory_order_relaxed)) request.scheme = "https";
    awaits_head_ = true;
    Result<http::ResponseHead> head = co_await send(&request).result();
    awaits_head_ = false;
    const TimePoint began = std::exchange(now_, steady_now());
    if (!head && pump_ && pump_->failure()) head = fail(Error(*pump_->failure()));
    span.finish(head ? nullptr : &head.error(), head ? head->status : 0);
    const AttemptOutcome outcome = outcome_of(head, context_.is_grpc);
    measure(outcome, now_ - began);
    if (head && is_judged_by_its_body(*head)) {
      attempt_->report_later(outcome.status, now_);
    } else {
      report(outcome);
    }
    const Timeout delay = retry_delay(head, outcome, list_->instances.size());
    if (!delay && !head) co_return explain(std::move(head).error());
    if (!delay) co_return respond(*std::move(head));
    abandon_attempt();
    if (delay->count() > 0) co_await sleep(*delay);
    now_ = steady_now();
  }
}

Task<http::ResponseHead> Forwarder::send(http::RequestHead* head) {
  Task<http::ResponseHead> sending = is_upgrade_ ? open_tunnel(head) : exchange_heads(head);
  // For a streamed body, the pump enforces the timeout.
  if (pump_) return sending;
  const TimePoint deadline = total_timeout_ ? start_ + *total_timeout_ : TimePoint::max();
  awaits_first_byte_ = first_byte_timeout_ && now_ + *first_byte_timeout_ < deadline;
  return with_deadline(awaits_first_byte_ ? now_ + *first_byte_timeout_ : deadline, std::move(sending));
}

Task<http::ResponseHead> Forwarder::exchange_heads(http::RequestHead* head) {
  const bool empty = !pump_ && bytes_.empty() && trailers_.empty();
  // The span still needs the method and the target.
  Task<http::Exchange> opening = upstream_.client().open(
      {head->method, head->target, std::move(head->authority), std::move(head->scheme), std::move(head->headers)},
      empty, attempt_->instance()->address);
  if (pump_ && pump_->answer_limit()) opening = with_timeout(*pump_->answer_limit(), std::move(opening));
  exchange_ = std::make_shared<http::Exchange>(co_await std::move(opening));
  if (pump_) {
    pump_->send_to(exchange_);
  } else if (!empty) {
    if (!bytes_.empty()) co_await exchange_->write(bytes_);
    co_await exchange_->finish(trailers_);
  }
  co_return co_await exchange_->head();
}

Task<http::ResponseHead> Forwarder::open_tunnel(http::RequestHead* head) {
  http::TunnelOptions options{.resolver = nullptr,
                              .tls = upstream_.client().options().tls,
                              .connect_timeout = upstream_.options().connect_timeout,
                              .max_silence = std::chrono::ceil<std::chrono::milliseconds>(
                                  idle_timeout_.value_or(plan_.limits.max_response_silence)),
                              .keep = context_.shared_from_this(),
                              .endpoint = attempt_->instance()->address,
                              .body = bytes_,
                              .is_transparent = context_.passes_upgrade};
  if (head->scheme != upstream_.options().scheme)
    options.tls = std::make_shared<http::internal::FixedNameTlsClient>(options.tls, options.endpoint->host);
  Result<http::Response> opened = co_await http::open_tunnel(*head, std::move(options)).result();
  if (!opened && !opened.error().detail(http::kStatusDetail).empty()) {
    co_return Error::unavailable("the server's response is malformed").caused_by(std::move(opened).error());
  }
  upgraded_ = std::make_unique<http::Response>(co_await std::move(opened));
  const http::ResponseHead& response = *upgraded_;
  co_return http::ResponseHead(response);
}

// A client must not be able to take an instance away from other clients.
bool Forwarder::may_be_caused_by_client(const AttemptOutcome& outcome) const {
  if (outcome.error == nullptr) {
    const http::Headers& headers = context_.request.headers;
    return outcome.status == 504 && (headers.contains("grpc-timeout") || headers.contains("connect-timeout-ms"));
  }
  // Servers drop uploads that are too slow or too large.
  if (pump_ && exchange_ && pump_->depends_on_client()) return true;
  return outcome.error->code() == Code::kDeadlineExceeded && client_set_timeout_ && !awaits_first_byte_;
}

// A stream that may last for hours would hold a breaker's probe, and often ends by breaking.
bool Forwarder::is_judged_by_its_body(const http::ResponseHead& head) const {
  return head.status < 300 && !is_upgrade_ && !context_.is_grpc && !is_event_stream(head.headers);
}

void Forwarder::report_abandoned() {
  if (exchange_ && !(pump_ && pump_->depends_on_client())) attempt_->report_abandoned(steady_now());
}

void Forwarder::measure(const AttemptOutcome& outcome, std::chrono::nanoseconds duration) const {
  if (outcome.error == nullptr) return (*meter_)->count(plan_.measured, outcome.status, duration);
  const Error& error = *outcome.error;
  // The gateway's own limits, and a stream that an orderly shutdown has refused.
  if (found_pool_full(error) || (http::is_retry_safe(error) && (exchange_ || error.code() != Code::kUnavailable)))
    return;
  int status = error.code() == Code::kDeadlineExceeded ? kAttemptTimedOut : kAttemptFailed;
  if (error.code() == Code::kCancelled || may_be_caused_by_client(outcome)) status = kAttemptCancelled;
  (*meter_)->count(plan_.measured, status, duration);
}

void Forwarder::report(const AttemptOutcome& outcome) {
  if (may_be_caused_by_client(outcome)) {
    if (outcome.error != nullptr && outcome.error->code() == Code::kDeadlineExceeded) report_abandoned();
    return;
  }
  if (outcome.error == nullptr) return attempt_->report(outcome, now_);
  const Error& error = *outcome.error;
  if (found_pool_full(error)) return;
  if (error.code() == Code::kDeadlineExceeded) {
    const Error timeout =
        Error::deadline_exceeded("{} did not respond in time on route {}", attempt_->instance()->name, plan_.route->id);
    upstream_.timeouts()->note(awaits_first_byte_ ? "first_byte_timeout" : "deadline", timeout.message());
    return attempt_->report({.error = &timeout}, now_);
  }
  if (http::is_retry_safe(error)) {
    // A refused stream is part of an orderly shutdown, and a full queue is the gateway's own.
    if (exchange_ || error.code() != Code::kUnavailable) return;
    attempt_->instance()->connection->trip("unreachable", error.message(), now_ + kMaxReconnectDelay);
  }
  if (blames_target(error)) attempt_->report(outcome, now_);
}

Forwarder::Timeout Forwarder::retry_delay(const Result<http::ResponseHead>& head, const AttemptOutcome& outcome,
                                          std::size_t instances) {
  const std::optional<RetrySettings>& retry = plan_.protection->retry;
  if (head && !(retry && outcome.is_failure(retry->statuses))) {
    if (outcome.status < 500) upstream_.earn_retry();
    return std::nullopt;
  }
  if (pump_ && (pump_->begun() || pump_->failure())) return std::nullopt;
  std::chrono::nanoseconds delay{0};
  // A request that no instance has processed adds no load, so it needs neither permission nor budget.
  if (!head && http::is_retry_safe(head.error())) {
    ++unsent_;
    if (unsent_ >= plan_.limits.max_attempts || (!exchange_ && unsent_ >= instances)) return std::nullopt;
    if (exchange_) upstream_.metrics().retried();
    return delay;
  }
  if (!is_repeatable() || ++sent_ >= retry->attempts.value_or(plan_.limits.max_attempts)) return std::nullopt;
  if (head) {
    if (sent_ >= instances && head->headers.contains("retry-after")) return std::nullopt;
    delay = backoff_delay({.first = retry->backoff, .max = kMaxRetryBackoffFactor * retry->backoff}, sent_);
  } else if (head.error().code() != Code::kUnavailable && head.error().code() != Code::kDeadlineExceeded) {
    return std::nullopt;
  }
  if ((total_timeout_ && now_ + delay >= start_ + *total_timeout_) || !upstream_.take_retry(outcome))
    return std::nullopt;
  upstream_.metrics().retried();
  return delay;
}

void Forwarder::abandon_attempt() {
  if (pump_) pump_->forget_exchange();
  if (exchange_) std::exchange(exchange_, nullptr)->cancel();
  history_.tried.push_back(attempt_->instance());
  attempt_.reset();
}

Error Forwarder::explain(Error error) const {
  const bool is_queue_full = !exchange_ && error.code() == Code::kResourceExhausted && http::is_retry_safe(error);
  if (!is_queue_full && !found_pool_full(error)) return error;
  std::string_view limit = plan_.route->url.empty() ? "max_connections_per_instance" : "max_connections_per_url";
  if (is_queue_full) limit = "max_waiting_requests";
  const bool is_own_limit = !is_queue_full && upstream_.options().settings.max_connections;
  Error cause = Error::resource_exhausted("{}; raise gateway.{} if this is normal load",
                                          (is_queue_full ? error : *error.cause()).message(),
                                          is_own_limit ? "upstreams.NAME.max_connections" : limit);
  upstream_.timeouts()->note("pool_full", cause.message());
  return http::limit_error(limit, 503, "the gateway has no free connection for this route; retry later")
      .caused_by(std::move(cause));
}

http::Response Forwarder::respond(http::ResponseHead head) {
  upstream_.metrics().answered(now_ - start_);
  if (!idle_timeout_ && !is_grpc(head.headers)) idle_timeout_ = plan_.limits.max_response_silence;
  if (is_upgrade_) {
    context_.keep(std::make_shared<UpstreamAttempt>(std::move(*attempt_)));
    return std::move(*upgraded_);
  }
  http::Response response(std::move(head));
  if (context_.request.method == "HEAD") {
    response.body =
        http::Body(std::make_unique<NoBody>(), number_in<std::uint64_t>(response.headers, "content-length"));
    return response;
  }
  // A "Trailers-Only" response must remain one header block, even if the client is still sending.
  if (context_.is_grpc && response.headers.contains("grpc-status")) return response;
  std::optional<http::Body> rest;
  if (pump_) {
    pump_->answered();
  } else {
    rest = std::move(*std::exchange(exchange_, nullptr)).into_body();
  }
  if (rest && rest->is_complete()) {
    response.trailers = rest->take_trailers();
    response.body = http::Body(rest->take_bytes());
    return response;
  }
  // An event stream would delay shutdown, and its client reconnects automatically.
  response.ends_with_server = is_event_stream(response.headers);
  UpstreamBody::Parts parts{.keep = context_.shared_from_this(),
                            .attempt = std::move(*attempt_),
                            .exchange = std::move(exchange_),
                            .rest = std::move(rest),
                            .pump = std::move(pump_),
                            .max_silence = idle_timeout_,
                            .timeouts = upstream_.timeouts().get(),
                            .meter = is_judged_by_its_body(response) ? *meter_ : nullptr,
                            .route = &plan_.measured};
  response.body = http::Body(std::make_unique<UpstreamBody>(std::move(parts)),
                             number_in<std::uint64_t>(response.headers, "content-length"));
  return response;
}

}  // namespace skerry::platform::gateway
