// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/http/trigger_sender.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/events/cloud_event.h"
#include "skerry/events/http/delivery_status.h"
#include "skerry/events/replay/publishing_guard.h"
#include "skerry/http/http_error.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::events::internal {
namespace {

constexpr const char* kHopsAttribute = "skerryhops";
constexpr std::size_t kMaxReplyBytes = std::size_t{4} << 20;

http::ClientOptions delivery_client_options(const Trigger& trigger, const http::ClientOptions& services) {
  http::ClientOptions options;
  if (!trigger.service.empty()) {
    options.tls = services.tls;
    options.resolver = services.resolver;
    options.balancer = services.balancer;
  }
  options.redirects.max = 0;
  options.max_connections_per_endpoint = trigger.concurrency;
  // Below the keep-alive timeouts of common servers, so that an attempt is rarely lost to a closing connection.
  options.idle_timeout = std::chrono::seconds(1);
  options.backoff.max = std::chrono::seconds(1);
  return options;
}

bool has_protobuf_data(const Envelope& event) {
  const std::string_view type = event.get("datacontenttype");
  const std::string_view media_type = type.substr(0, type.find_first_of("; "));
  return media_type == kProtobufContentType || media_type == "application/x-protobuf";
}

int hops_of(const Envelope& event) {
  const std::string_view text = event.get(kHopsAttribute);
  int hops = 0;
  std::from_chars(text.data(), text.data() + text.size(), hops);
  return std::clamp(hops, 0, kMaxReplyHops);
}

constexpr const char* kOutageDetail = "endpoint_unavailable";

Error outage_of(const Error& refusal) {
  Error outage = Error::unavailable("{}", refusal.message()).with_detail(kOutageDetail, "true");
  if (const auto delay = retry_after(refusal)) return retry_after(*delay, std::move(outage));
  return outage;
}

}  // namespace

bool matches_filter(const Trigger& trigger, const Envelope& event) {
  return std::ranges::all_of(trigger.filter, [&event](const auto& condition) {
    const auto found = event.attributes.find(condition.first);
    return found != event.attributes.end() && std::ranges::any_of(condition.second, [&found](std::string_view wanted) {
             return wanted.ends_with('*') ? found->second.starts_with(wanted.substr(0, wanted.size() - 1))
                                          : found->second == wanted;
           });
  });
}

TriggerSender::TriggerSender(Trigger trigger, const TriggerOptions& options, ProtobufTypes& types,
                             EventPublisher& publisher)
    : trigger_(std::move(trigger)),
      wake_(trigger_.service.empty() ? nullptr : options.wake),
      descriptors_(parse_descriptor_set(trigger_.descriptors).value_or(nullptr)),
      types_(types),
      publisher_(publisher),
      client_(delivery_client_options(trigger_, options.client)),
      slots_(trigger_.concurrency) {}

Task<> TriggerSender::deliver(Envelope event) {
  co_await slots_.acquire();
  const Defer free_slot([this] { slots_.release(); });
  if (trigger_.protobuf_as_json && has_protobuf_data(event)) co_await types_.convert(event, descriptors_);
  std::shared_ptr<const void> awake;
  if (wake_) awake = co_await wake_(trigger_.service);
  const int hops = hops_of(event);
  auto replies = co_await with_timeout(trigger_.timeout, exchange(make_request(std::move(event)))).result();
  if (replies) co_return co_await publish_replies(*std::move(replies), hops);
  const Error& error = replies.error();
  if (!error.detail(kOutageDetail).empty()) co_await Error(error);
  if (http::is_retry_safe(error)) co_await Error::unavailable("{}", error.message());
  if (error.code() == Code::kDeadlineExceeded) {
    co_await Error::deadline_exceeded("the endpoint did not respond within {} ms", trigger_.timeout.count());
  }
  // The event itself may be what breaks the connection, so this counts as an attempt.
  if (error.code() == Code::kUnavailable) co_await Error::unknown("{}", error.message());
  co_await Error(error);
}

http::Request TriggerSender::make_request(Envelope event) const {
  http::Request request;
  request.method = "POST";
  request.target = trigger_.url.target();
  request.authority = trigger_.service.empty() ? trigger_.url.authority() : trigger_.service;
  request.scheme = trigger_.url.scheme;
  request.headers = trigger_.headers;
  if (!trigger_.reply.empty()) request.headers.add_validated("prefer", "reply");
  request.body = encode_http(std::move(event), trigger_.mode, request.headers);
  return request;
}

// Returns the events in the response.
Task<std::vector<Envelope>> TriggerSender::exchange(http::Request request) {
  std::optional<telemetry::internal::TraceValue> untraced;
  if (trigger_.is_own_endpoint) {
    untraced.emplace(telemetry::Telemetry::none());
    untraced->trace.span = telemetry::current_span();
    untraced->enter();
  }
  http::Response response = co_await client_.send(std::move(request));
  const bool is_outage =
      std::ranges::count(trigger_.unavailable_statuses, static_cast<std::uint32_t>(response.status)) > 0;
  Result<http::Response> accepted = co_await expect_accepted(std::move(response)).result();
  if (!accepted && is_outage) co_return outage_of(accepted.error());
  response = co_await std::move(accepted);
  // Reading the body also keeps the connection reusable.
  Result<std::string> body = co_await response.body.read_all(kMaxReplyBytes).result();
  if (trigger_.reply.empty() || response.status == 202 || !is_http_event(response.headers)) {
    co_return std::vector<Envelope>();
  }
  Result<std::vector<Envelope>> replies = decode_http(response.headers, co_await std::move(body));
  if (!replies) co_return Error::unknown("the reply is invalid: {}", replies.error().message());
  co_return *std::move(replies);
}

Task<> TriggerSender::publish_replies(std::vector<Envelope> replies, int hops) {
  if (replies.empty() || PublishingGuard::is_active()) co_return;
  if (hops == kMaxReplyHops) {
    co_await Error::failed_precondition("{} replies in a row look like a loop; filter the triggers by type", hops);
  }
  for (Envelope& reply : replies) reply.attributes[kHopsAttribute] = std::to_string(hops + 1);
  co_await publisher_.publish(trigger_.reply, std::move(replies));
}

}  // namespace skerry::events::internal
