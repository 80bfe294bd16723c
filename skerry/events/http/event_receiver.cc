// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/http/event_receiver.h"

#include <algorithm>
#include <utility>

#include "skerry/async/internal/request_label.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/events/telemetry/flow.h"
#include "skerry/events/telemetry/span.h"
#include "skerry/http/http_error.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::events::internal {
namespace {

constexpr std::size_t kMaxDeliveryBytes = std::size_t{4} << 20;
constexpr int kNotRetried = 422;

// Knative retries 404, 408, 409, 429 and 5xx. The code's own status would let it drop what a subscription retries.
Error with_delivery_status(const Error& error, const RetryPolicy& retry) {
  const bool is_permanent = std::ranges::find(retry.permanent, error.code()) != retry.permanent.end() ||
                            !error.detail(kUndecodableDetail).empty();
  const int status = is_permanent ? kNotRetried : error.code() == Code::kUnavailable ? 503 : 500;
  Error told = http::with_status(Error(error.code(), error.message()), status);
  return error.has_private_message() ? std::move(told).with_private_message() : told;
}

}  // namespace

EventReceiver::EventReceiver(Subscriptions subscriptions, sql::Database* database)
    : subscriptions_(std::move(subscriptions)), database_(database), metrics_(telemetry::current().metrics()) {}

Task<http::Response> EventReceiver::receive(http::Request request, std::string topic) {
  const auto subscribes = [&topic](const auto& group) { return group.second.contains(topic); };
  if (std::ranges::none_of(subscriptions_.groups(), subscribes)) {
    co_return Error::not_found("the service does not subscribe to the topic {}", topic);
  }
  std::string body = co_await request.body.read_all(kMaxDeliveryBytes);
  std::vector<Envelope> events = co_await decode_http(request.headers, std::move(body));
  for (Envelope& event : events) {
    event.attributes.try_emplace("datacontenttype", kJsonContentType);
    const kafka::Record record = envelope_record(std::move(event), topic);
    for (const auto& [group, topics] : subscriptions_.groups()) {
      if (const auto found = topics.find(topic); found != topics.end()) co_await handle(group, &found->second, record);
    }
  }
  co_return http::Response(202);
}

Task<> EventReceiver::handle(std::string group, const TopicSubscription* topic, kafka::Record record) {
  CloudEvent event = co_await decode_event(record.headers, record.value.value_or(""));
  if (!event.trace.valid()) event.trace = telemetry::current_span();
  const auto found = topic->handlers.find(event.type);
  if (found == topic->handlers.end() && topic->options.unknown_type != UnknownType::kIgnore) {
    co_await http::http_error(kNotRetried, "the group \"{}\" has no handler for {}", group, event.type);
  }
  const ErasedHandler handler = found != topic->handlers.end() ? found->second : ignoring_handler(event.type, false);
  metrics_.consumed.with({record.topic, group}).increment();
  const Mutex::Guard guard =
      co_await key_locks_[std::hash<std::string>()(record.key.value_or(event.id)) % kKeyLocks].lock();
  Delivery delivery{.record = std::move(record)};
  // The sender keeps an early event, so its own time tells how long it has waited.
  delivery.gap_given_up = event.time && system_now() - *event.time >= topic->options.park_limit;
  std::optional<GroupStore> store;
  if (database_ != nullptr) store.emplace(*database_, group);
  GroupStore* const stored = store ? &*store : nullptr;
  Handling handling({.group = group,
                     .store = stored,
                     .options = topic->options,
                     .handler = handler,
                     .delivery = delivery,
                     .allows_new_fields = topic->types_allowing_new_fields.contains(handler.type)},
                    std::move(event), std::nullopt);
  const Result<> handled = co_await attempt(handling, stored).result();
  if (!handled) {
    log::warning(
        "an event could not be handled",
        {{"topic", delivery.record.topic}, {"id", handling.event().id}, {"error", handled.error().to_string()}});
    co_await with_delivery_status(handled.error(), topic->options.retry);
  }
  metrics_.handled.with({delivery.record.topic, group, fate_name(handling.fate())}).increment();
  if (handling.fate() == Fate::kParked) {
    co_await Error::aborted("an earlier event of {} is missing; retry later", handling.event().subject);
  }
}

Task<> EventReceiver::attempt(Handling& handling, GroupStore* store) {
  const CloudEvent& event = handling.event();
  const std::string& topic = handling.position().topic;
  const skerry::internal::RequestLabel label("event", &topic);
  telemetry::Span span = start_process_span(handling);
  const FlowGuard flow(event);
  const auto started = steady_now();
  const Result<bool> is_due = co_await handling.begin().result();
  Result<> ended;
  if (!is_due) ended = fail(is_due.error());
  if (is_due.value_or(false)) ended = co_await with_timeout(handling.options().handler_limit, handling.run()).result();
  metrics_.process_duration.with({topic, handling.group(), ended ? "" : code_name(ended.error().code())})
      .observe(steady_now() - started);
  if (!ended) span.fail(ended.error());
  describe_process(span, handling);
  span.set("messaging.system", "knative");
  co_await std::move(ended);
  span.set(kOutcomeAttribute, fate_name(handling.fate()));
  if (handling.fate() != Fate::kParked) co_return;
  // The sender delivers it again, so nothing would ever release this copy.
  const AggregateKey aggregate = handling.aggregate();
  co_await store->database.transaction(
      [&](sql::Transaction& tx) { return store->ordering.unpark(tx, aggregate, *event.sequence); });
}

}  // namespace skerry::events::internal
