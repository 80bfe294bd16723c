// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/client/http_channel.h"

#include <algorithm>

#include "skerry/async/internal/named_deadline.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/grpc/channel_info.h"
#include "skerry/grpc/timeout.h"
#include "skerry/grpc/wire/http_call.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/client_error.h"
#include "skerry/http/internal/outside_hosts.h"
#include "skerry/http/internal/refused_calls.h"
#include "skerry/http/limit.h"
#include "skerry/telemetry/ambient.h"

namespace skerry::grpc {
namespace {

constexpr std::string_view kUserAgent = "grpc-skerry/0.1";

std::shared_ptr<http::Client> make_http_client(ChannelOptions& options) {
  http::ClientOptions client_options;
  client_options.protocol = http::Protocol::kHttp2;
  client_options.tls = options.tls;
  client_options.resolver = std::move(options.resolver);
  client_options.balancer = std::move(options.balancer);
  // gRPC treats a redirect as a failed call.
  client_options.redirects.max = 0;
  client_options.keepalive_interval = options.keepalive_interval;
  client_options.keepalive_timeout = options.keepalive_timeout;
  client_options.backoff = options.connect_backoff;
  return std::make_shared<http::Client>(std::move(client_options));
}

/// The :authority for calls to a Unix domain socket, because a path is not a valid authority.
constexpr std::string_view kUnixAuthority = "localhost";

/// Converts the target to an authority, and sets a resolver if the default one cannot resolve it.
std::string authority_of(std::string target, ChannelOptions& options) {
  if (!target.starts_with(net::kUnixPrefix)) return target;
  auto resolver = std::make_shared<http::StaticResolver>();
  resolver->set(std::string(kUnixAuthority), {{.address = {std::move(target), 0}}});
  options.resolver = std::move(resolver);
  return std::string(kUnixAuthority);
}

/// Rejects a request that exceeds the limit in the service config.
Result<> check_size(std::string_view frame, const CallAttempt& attempt) {
  if (attempt.rules == nullptr || !attempt.rules->request_message_bytes_max) return {};
  const std::size_t max = *attempt.rules->request_message_bytes_max;
  if (frame.size() - kMessagePrefixBytes <= max) return {};
  return fail(Error::resource_exhausted("the request exceeds maxRequestMessageBytes ({})", max).as_server_fault());
}

/// Sends requests as they arrive. Write errors are ignored here, because the exchange fails with the cause.
Task<> send_requests(RequestSource& source, CallAttempt& attempt, http::Exchange& exchange, Compression compression) {
  while (true) {
    std::optional<std::string> frame = co_await source.next_frame();
    if (!frame) break;
    attempt.is_last = true;
    co_await check_size(*frame, attempt);
    const Result<> written = co_await exchange.write(encode_frame(std::move(*frame), compression)).result();
    if (!written) co_return;
  }
  (void)co_await exchange.finish().result();
}

/// Reads the response body while the request is still being written.
class ExchangeReader final : public http::BodyReader {
 public:
  explicit ExchangeReader(http::Exchange& exchange) : exchange_(exchange) {}
  Task<std::optional<std::string>> read() override {
    std::optional<std::string> chunk = co_await exchange_.read();
    if (!chunk) trailers_ = exchange_.trailers();
    co_return std::move(chunk);
  }
  http::Headers& trailers() override { return trailers_; }

 private:
  http::Exchange& exchange_;
  http::Headers trailers_;
};

Task<> read_exchange(ClientCall& call, CallAttempt& attempt, http::Exchange& exchange, std::size_t message_bytes_max) {
  const http::ResponseHead head = co_await exchange.head();
  http::Body body(std::make_unique<ExchangeReader>(exchange));
  co_await read_response(call, attempt, &head, body, message_bytes_max);
}

/// Removes the error's safe-to-retry marker, because streamed requests have already been consumed.
Error not_repeatable(const Error& error) {
  return http::is_retry_safe(error) ? Error(error.code(), error.message()).as_server_fault() : error;
}

/// A server may report an expired deadline with a different error.
Error local_view(Error error) {
  const auto left = time_left();
  if (error.code() == Code::kCancelled && left && left->count() <= 0) {
    return Error::deadline_exceeded("deadline exceeded");
  }
  return error;
}

/// A failed connection is the server's fault already, and an expired deadline is the caller's own.
Error with_origin(Error error, std::string_view target) {
  const auto left = time_left();
  if (error.is_server_fault() || (left && left->count() <= 0)) return error;
  if (http::internal::SystemBoundary::is_outside(target))
    return http::internal::as_outside_error(std::move(error), target);
  // A handler's client did not choose the size of the messages between two services.
  if (!error.detail(http::kLimitDetail).empty()) return std::move(error).as_server_fault();
  return http::internal::blame_for_answer(std::move(error));
}

void write_span(http::Headers& headers, const telemetry::SpanContext& span, std::string_view target) {
  if (span.valid()) {
    char buffer[telemetry::kTraceparentBytes];
    headers.add_validated("traceparent", telemetry::write_traceparent(span, buffer));
    if (!span.state.empty()) (void)headers.add("tracestate", span.state.header());
  }
  const telemetry::Baggage& baggage = telemetry::current_baggage();
  if (!baggage.empty() && !http::internal::SystemBoundary::is_outside(target))
    (void)headers.add("baggage", baggage.header());
}

}  // namespace

HttpChannel::HttpChannel(std::string target, ChannelOptions options)
    : Channel(std::move(options.interceptors)),
      target_(authority_of(std::move(target), options)),
      scheme_(options.tls ? "https" : "http"),
      receive_message_bytes_max_(options.receive_message_bytes_max),
      service_config_(std::move(options.service_config)),
      client_(make_http_client(options)) {}

Task<ChannelInfo> HttpChannel::describe() {
  auto endpoints = co_await client_->endpoints();
  co_return ChannelInfo{.target = target_, .calls = metrics_.calls(), .endpoints = std::move(endpoints)};
}

std::size_t HttpChannel::response_bytes_max(const CallAttempt& attempt) const {
  if (attempt.rules == nullptr) return receive_message_bytes_max_;
  return std::min(receive_message_bytes_max_,
                  attempt.rules->response_message_bytes_max.value_or(receive_message_bytes_max_));
}

http::RequestHead HttpChannel::request_head(const ClientCall& call, const CallAttempt& attempt) const {
  http::RequestHead head{
      .method = "POST", .target = std::string(call.method.path), .authority = target_, .scheme = scheme_};
  if (const auto left = time_left()) head.headers.add_validated("grpc-timeout", format_timeout(*left));
  head.headers.add_validated("te", "trailers");
  head.headers.add_validated("content-type", kGrpcContentType);
  head.headers.add_validated("user-agent", kUserAgent);
  head.headers.add_validated("grpc-accept-encoding", kAcceptEncoding);
  if (call.options.compression != Compression::kIdentity) {
    head.headers.add_validated("grpc-encoding", compression_name(call.options.compression));
  }
  if (attempt.number > 1) {
    head.headers.add_validated("grpc-previous-rpc-attempts", std::to_string(attempt.number - 1));
  }
  write_span(head.headers, attempt.span, target_);
  write_metadata(head.headers, call.options.metadata);
  return head;
}

Task<> HttpChannel::transmit(ClientCall& call) {
  co_await check_metadata(call.options.metadata);
  const auto left = time_left();
  if (left && left->count() <= 0) {
    co_await Error::deadline_exceeded("deadline exceeded before calling {} on {}", call.method.path, target_)
        .with_private_message();
  }
  CallRecord record(metrics_.of(call.method));
  std::shared_ptr<const ServiceConfig> config;
  if (service_config_) config = service_config_->get();
  CallAttempt attempt{.span = record.span(), .rules = config ? config->find(call.method) : nullptr};
  const MethodConfig* rules = attempt.rules;
  const bool waits = call.options.wait_for_ready.value_or(rules != nullptr && rules->wait_for_ready.value_or(false));
  Task<> task = waits || rules != nullptr ? attempt_until_final(call, attempt, std::move(config), waits)
                                          : this->attempt(call, attempt);
  if (rules != nullptr && rules->timeout) task = with_timeout(*rules->timeout, std::move(task));
  auto ended = co_await skerry::internal::at_boundary(std::move(task));
  Result<>& outcome = ended.result;
  if (!outcome) {
    Error error = ended.by_cancellation ? std::move(outcome).error() : local_view(std::move(outcome).error());
    http::internal::RefusedCalls::note(http_status(error.code()));
    error = skerry::internal::name_deadline(std::move(error), call.method.path, target_);
    outcome = fail(ended.by_cancellation ? std::move(error) : with_origin(std::move(error), target_));
  }
  if (!ended.by_cancellation) record.finish(outcome);
  if (!outcome) co_await skerry::internal::PassFailureOn{std::move(outcome).error(), ended.by_cancellation};
}

Task<> HttpChannel::attempt(ClientCall& call, CallAttempt& attempt) {
  http::RequestHead head = request_head(call, attempt);
  if (call.requests != nullptr) return call_with_stream(call, attempt, std::move(head));
  return call_with_request(call, attempt, std::move(head));
}

Task<> HttpChannel::attempt_until_final(ClientCall& call, CallAttempt& attempt,
                                        std::shared_ptr<const ServiceConfig> config, bool wait_for_ready) {
  static constexpr CallRetryPolicy kOnce{};
  const CallRetryPolicy& policy = attempt.rules != nullptr && attempt.rules->retry ? *attempt.rules->retry : kOnce;
  CallRetry retry(policy, config ? config->throttle() : nullptr);
  Backoff unready;
  for (;; ++attempt.number) {
    Result<> outcome = co_await this->attempt(call, attempt).result();
    if (outcome) {
      retry.succeeded();
      co_return;
    }
    outcome = fail(local_view(std::move(outcome).error()));
    std::optional<std::chrono::nanoseconds> delay;
    if (wait_for_ready && http::is_retry_safe(outcome.error())) {
      // No server received the call, so the retry policy does not count this attempt.
      delay = unready.next();
    } else if (!attempt.is_last) {
      delay = retry.next_delay(outcome.error().code(), attempt.pushback);
    }
    const auto left = time_left();
    if (!delay || (left && *delay >= *left && !wait_for_ready)) co_await std::move(outcome);
    co_await sleep(*delay);
    attempt.pushback.reset();
  }
}

Task<> HttpChannel::call_with_request(ClientCall& call, CallAttempt& attempt, http::RequestHead head) {
  std::string frame;
  co_await append_message_frame(frame, *call.arguments.request);
  co_await check_size(frame, attempt);
  http::Request request(std::move(head), encode_frame(std::move(frame), call.options.compression));
  http::Response response = co_await client_->send(std::move(request));
  co_await read_response(call, attempt, &response, response.body, response_bytes_max(attempt));
}

Task<> HttpChannel::call_with_stream(ClientCall& call, CallAttempt& attempt, http::RequestHead head) {
  http::Exchange exchange = co_await client_->open(std::move(head));
  std::optional<Result<>> outcome;
  // Send requests and receive responses concurrently. Once the response is complete, any remaining requests are
  // discarded. If the request stream fails, the call is cancelled.
  Result<> both = co_await with_scope([&](Scope& scope) -> Task<> {
                    scope.go([&]() -> Task<> {
                      co_await send_requests(*call.requests, attempt, exchange, call.options.compression);
                    });
                    outcome = co_await read_exchange(call, attempt, exchange, response_bytes_max(attempt)).result();
                    scope.cancel();
                  }).result();
  if (!outcome) {
    exchange.cancel();
    outcome = std::move(both);
  }
  if (!*outcome && attempt.is_last) co_await not_repeatable(outcome->error());
  if (!*outcome) co_await outcome->error();
}

}  // namespace skerry::grpc
