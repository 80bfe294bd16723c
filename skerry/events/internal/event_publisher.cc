// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/event_publisher.h"

#include <utility>

#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/events/http/json_format.h"
#include "skerry/events/http/summary.h"
#include "skerry/events/publish.h"
#include "skerry/events/telemetry/flow.h"
#include "skerry/events/telemetry/metrics.h"
#include "skerry/events/telemetry/span.h"
#include "skerry/http/http_error.h"
#include "skerry/kafka/internal/property_names.h"
#include "skerry/kafka/producer.h"
#include "skerry/kafka/properties.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::events::internal {
namespace {

using kafka::internal::kMaxHttpEventProperty;

Result<std::size_t> max_http_event_bytes(const kafka::Properties& properties) {
  const auto found = properties.find(kMaxHttpEventProperty);
  if (found == properties.end()) return kMaxEventBytes;
  const std::string& text = found->second;
  const std::size_t most = IngressOptions().max_body_bytes;
  const std::size_t bytes = parse_number<std::size_t>(text).value_or(0);
  if (bytes > 0 && bytes <= most) return bytes;
  return fail(Error::invalid_argument("{}: expected 1 to {}, got \"{}\"", found->first, most, text).as_server_fault());
}

Envelope wrap_plain_body(const http::Headers& headers, std::string body, const IngressOptions& options) {
  Envelope event{.attributes = {}, .data = std::move(body)};
  const std::string_view id = headers.get("idempotency-key").value_or("");
  event.attributes["specversion"] = "1.0";
  event.attributes["id"] = id.empty() ? time_ordered_id() : std::string(id);
  event.attributes["source"] = options.source;
  event.attributes["type"] = options.type;
  event.attributes["time"] = format_time(std::chrono::floor<std::chrono::microseconds>(system_now()));
  if (!options.key.empty()) event.attributes["subject"] = options.key;
  if (const auto type = headers.get("content-type")) event.attributes["datacontenttype"] = *type;
  for (const auto& [attribute, header] : options.from_headers) {
    const std::string_view value = headers.get(lower_case(header)).value_or("");
    if (!value.empty()) event.attributes[attribute] = value;
  }
  return event;
}

// Adds what the library adds to its own events, and checks the result.
Result<> complete_envelope(Envelope& event, std::size_t max_bytes) {
  const Flow flow = current_flow();
  if (!flow.causation_id.empty()) event.attributes.try_emplace("causationid", flow.causation_id);
  event.attributes.try_emplace("correlationid", flow.correlation_id.empty() ? event.get("id") : flow.correlation_id);
  // Some SDKs leave it out, but the library's subscribers need it.
  if (!event.attributes.contains("datacontenttype") && is_json_document(event.data)) {
    event.attributes.emplace("datacontenttype", kJsonContentType);
  }
  std::size_t bytes = event.data.size();
  for (const auto& [name, value] : event.attributes) bytes += name.size() + value.size();
  if (bytes <= max_bytes) return check(event);
  return fail(http::http_error(
      413, "an event has {} bytes, which exceeds the limit of {}: publish a reference to the data instead, or raise {}",
      bytes, max_bytes, kMaxHttpEventProperty));
}

// The cause names brokers, so it is only logged.
Error publish_failure(const std::string& topic, const Error& cause) {
  log::warning("cannot publish an event", {{"topic", topic}, {"error", cause.to_string()}});
  if (cause.code() == Code::kResourceExhausted && !cause.is_server_fault())
    return http::http_error(413, "the event is too large for {}", topic);
  if (cause.code() == Code::kNotFound) return Error::not_found("the topic {} does not exist; create it", topic);
  return retry_after(std::chrono::seconds(1),
                     Error::unavailable("the event broker did not confirm the write to {} ({}); retry with the same id",
                                        topic, code_name(cause.code())));
}

}  // namespace

Task<std::shared_ptr<EventPublisher>> EventPublisher::create(kafka::ConnectionOptions connection) {
  const std::size_t max_bytes = co_await max_http_event_bytes(connection.properties);
  kafka::ProducerOptions options{
      .connection = std::move(connection), .delivery_timeout = kPublishTimeout, .open_on_first_use = true};
  options.max_record_bytes += std::max(max_bytes, kMaxEventBytes) - kMaxEventBytes;
  co_return std::make_shared<EventPublisher>(co_await kafka::Producer::create(std::move(options)), max_bytes);
}

EventPublisher::EventPublisher(std::shared_ptr<kafka::Producer> producer, std::size_t max_event_bytes)
    : producer_(std::move(producer)),
      sent_(EventMetrics(telemetry::current().metrics()).sent),
      max_event_bytes_(max_event_bytes) {}

Task<> EventPublisher::publish(std::string topic, std::vector<Envelope> events) {
  co_await check_topic(topic);
  for (Envelope& event : events) co_await complete_envelope(event, max_event_bytes_);
  const std::size_t count = events.size();
  Task<> sending = with_scope([&](Scope& scope) -> Task<> {
    co_await producer_->prepare(topic);
    // The producer keeps the order in which sends start.
    for (Envelope& event : events) scope.go([&] { return send(topic, std::move(event)); });
  });
  const Result<> sent = co_await with_timeout(kPublishTimeout, std::move(sending)).result();
  if (!sent) co_await publish_failure(topic, sent.error());
  sent_.with({topic}).add(static_cast<double>(count));
}

Task<> EventPublisher::send(std::string topic, Envelope event) {
  const OutgoingEvent outgoing{.topic = topic, .key = {}, .event = summary_of(event)};
  telemetry::SpanOptions options = publish_span_options();
  // An event that brings a trace of its own stays in it.
  if (outgoing.event.trace.trace_id != telemetry::current_span().trace_id) options.parent = outgoing.event.trace;
  telemetry::Span span = telemetry::Span::start(publish_span_name(outgoing), std::move(options));
  describe_publish(span, outgoing);
  if (span.context().valid()) event.attributes["traceparent"] = telemetry::format_traceparent(span.context());
  const Result<kafka::Delivery> sent =
      co_await producer_->send(envelope_record(std::move(event), std::move(topic))).result();
  if (sent) co_return;
  span.fail(sent.error());
  co_await Error(sent.error());
}

Task<http::Response> EventPublisher::accept(http::Request request, IngressOptions options) {
  std::string body = co_await request.body.read_all(options.max_body_bytes);
  std::vector<Envelope> events;
  if (options.type.empty() || is_http_event(request.headers)) {
    events = co_await decode_http(request.headers, std::move(body));
  } else {
    events.push_back(wrap_plain_body(request.headers, std::move(body), options));
  }
  co_await publish(std::move(options.topic), std::move(events));
  co_return http::Response(202);
}

}  // namespace skerry::events::internal
