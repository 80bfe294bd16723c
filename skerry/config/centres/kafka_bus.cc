// SPDX-License-Identifier: Apache-2.0
//
// Spring Cloud Bus on Kafka. As in Spring, each instance is a consumer group of its own that starts at the end.
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/ids.h"
#include "skerry/config/internal/spring_bus.h"
#include "skerry/kafka/consumer.h"
#include "skerry/kafka/producer.h"
#include "skerry/telemetry/log.h"

// The target asks the linker for this symbol, since a weak reference takes nothing from an archive.
extern "C" void skerry_config_kafka_bus() {}

namespace skerry::config::internal {

Task<> listen_on_kafka(SpringBus& bus) {
  constexpr std::chrono::seconds kCheckInterval{2};
  const kafka::ConnectionOptions connection{bus.options().kafka, bus.options().instance,
                                            bus.options().kafka_properties};
  const kafka::ConsumerOptions reading{.connection = connection,
                                       .group = "anonymous." + random_id(),
                                       .topics = {bus.topic()},
                                       .offset_reset = kafka::OffsetReset::kLatest,
                                       .session_timeout = kafka::usual_session_timeout(connection.brokers),
                                       .close_limit = kCheckInterval};
  const kafka::ProducerOptions writing{.connection = connection,
                                       .idempotent = false,
                                       .delivery_timeout = std::chrono::seconds(5),
                                       .close_limit = kCheckInterval,
                                       .open_on_first_use = true};
  const std::shared_ptr<kafka::Consumer> consumer = co_await kafka::Consumer::create(reading);
  const std::shared_ptr<kafka::Producer> producer = co_await kafka::Producer::create(writing);
  // Joining a group takes some seconds.
  const auto expected_by = steady_now() + std::chrono::seconds(10);
  for (bool is_listening = false;;) {
    const Result<std::optional<kafka::Incoming>> incoming =
        co_await with_timeout(kCheckInterval, consumer->receive()).result();
    if (!incoming && incoming.error().code() != Code::kDeadlineExceeded) co_await incoming.error();
    if (incoming && !*incoming) co_return;
    const kafka::Record* record = incoming ? std::get_if<kafka::Record>(&**incoming) : nullptr;
    // The end of a partition is looked up after its assignment, so listening is not certain before the next round.
    if (incoming && record == nullptr) {
      if (const auto* revoked = std::get_if<kafka::Revoked>(&**incoming)) consumer->confirm(*revoked);
      is_listening = false;
    } else if (const kafka::ConnectionState state = consumer->connection();
               !state.connected || consumer->assignment().empty()) {
      if (steady_now() < expected_by && !is_listening) continue;
      bus.note_connection(fail(state.last_error.value_or(Error::unavailable("waiting for the topic {}", bus.topic()))));
      is_listening = false;
    } else if (!std::exchange(is_listening, true)) {
      bus.note_connection({});
    }
    if (record == nullptr) continue;
    const kafka::Record answer{.topic = bus.topic(), .value = bus.handle(record->value.value_or(""))};
    if (!answer.value) continue;
    const Result<kafka::Delivery> sent = co_await producer->send(answer).result();
    if (!sent) log::warning("cannot acknowledge a refresh", {{"error", sent.error().message()}});
  }
}

}  // namespace skerry::config::internal
