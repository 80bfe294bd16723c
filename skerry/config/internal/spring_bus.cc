// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/internal/spring_bus.h"

#include <fnmatch.h>

#include <algorithm>

#include "skerry/amqp/client.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/loose_json.h"
#include "skerry/base/internal/text.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::config::internal {

// Null unless the program links skerry::config_kafka_bus, and with it librdkafka.
[[gnu::weak]] Task<> listen_on_kafka(SpringBus& bus);  // NOLINT(readability-redundant-declaration)

namespace {

constexpr std::size_t kMaxDestinationBytes = 1'024;
constexpr BackoffPolicy kBusBackoff{.first = std::chrono::milliseconds(250), .max = std::chrono::seconds(10)};

// Spring's * stops at a colon. This one does not, which at worst causes a needless request.
bool is_addressed(std::string destination, const std::string& id) {
  if (destination.size() > kMaxDestinationBytes) return false;
  if (destination.ends_with(":**")) destination.resize(destination.size() - 3);
  return destination.empty() || ::fnmatch((destination + ":*").c_str(), (id + ':').c_str(), 0) == 0;
}

}  // namespace

Result<> SpringBus::check() const {
  if ((choice_.bus == "amqp" ? options_.amqp : options_.kafka).empty()) {
    return fail(Error::invalid_argument("bus={0} needs a broker; set --{0}", choice_.bus));
  }
  if (choice_.bus == "amqp") {
    if (const auto client = amqp::Client::make({.url = options_.amqp}); !client) return fail(client.error());
  } else if (&listen_on_kafka == nullptr) {
    return fail(Error::invalid_argument("bus=kafka: link this program with skerry::config_kafka_bus, or let it poll"));
  }
  return {};
}

void SpringBus::note_connection(const Result<>& state) {
  telemetry::current()
      .metrics()
      .gauge("skerry_config_bus_down", "1 while the service cannot listen to Spring Cloud Bus")
      .set(state ? 0 : 1);
  if (state) {
    log::info("listening to Spring Cloud Bus", {{"topic", topic()}});
    choice_.centre->refresh();
  } else if (!is_failing_) {
    log::warning("cannot listen to Spring Cloud Bus; changes arrive only by polling",
                 {{"error", state.error().message()}});
  }
  is_failing_ = !state;
}

std::optional<std::string> SpringBus::handle(std::string_view message) {
  const boost::json::value parsed = parse_json_value(message).value_or(nullptr);
  const skerry::internal::LooseJson event(parsed);
  if (event["type"].text() != "RefreshRemoteApplicationEvent") return std::nullopt;
  const std::string destination = event["destinationService"].text();
  for (const std::string& profile : choice_.reader.active_profiles()) {
    const std::string id = fmt::format("{}:{}:{}", choice_.reader.service, profile, options_.instance);
    if (!is_addressed(destination, id)) continue;
    choice_.centre->refresh();
    return json_text(
        boost::json::object{{"type", "AckRemoteApplicationEvent"},
                            {"timestamp", system_now().time_since_epoch() / std::chrono::milliseconds(1)},
                            {"originService", id},
                            {"destinationService", "**"},
                            {"id", random_id()},
                            {"ackId", event["id"].text()},
                            {"ackDestinationService", destination},
                            {"event", "org.springframework.cloud.bus.event.RefreshRemoteApplicationEvent"}});
  }
  return std::nullopt;
}

Task<> SpringBus::listen_on_amqp() {
  const amqp::ClientOptions connection{
      .url = options_.amqp, .name = options_.instance, .timeout = std::chrono::seconds(5)};
  const amqp::ExchangeSpec exchange{.name = topic(), .type = "topic"};
  const amqp::QueueSpec queue{.name = topic() + ".anonymous." + random_id(), .durable = false, .exclusive = true};
  const amqp::Binding binding{.queue = queue.name, .exchange = topic(), .routing_key = "#"};
  // The queue ends with the connection, so each new one must cause a refresh.
  const amqp::ConsumeOptions once{.resubscribe = false};
  const amqp::Client client = co_await amqp::Client::make(connection);
  co_await client.declare_exchange(exchange);
  (void)co_await client.declare_queue(queue);
  co_await client.bind(binding);
  amqp::Consumer consumer = co_await client.consume(queue.name, once);
  note_connection({});
  while (std::optional<amqp::Delivery> delivery = co_await consumer.receive()) {
    const std::optional<std::string> answer = handle(delivery->message().body);
    delivery->ack();
    if (!answer) continue;
    const amqp::Message message{
        .exchange = topic(), .routing_key = topic(), .body = *answer, .content_type = "application/json"};
    const Result<> sent = co_await client.publish(message).result();
    if (!sent) log::warning("cannot acknowledge a refresh", {{"error", sent.error().message()}});
  }
}

Task<> SpringBus::run() {
  for (Backoff backoff(kBusBackoff);; co_await sleep(backoff.next())) {
    const auto began = steady_now();
    Task<> listening = choice_.bus == "amqp" ? listen_on_amqp() : listen_on_kafka(*this);
    const Result<> ended = co_await std::move(listening).result();
    if (!ended) note_connection(ended);
    if (steady_now() - began > kBusBackoff.max) backoff.reset();
  }
}

}  // namespace skerry::config::internal
