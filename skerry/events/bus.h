// SPDX-License-Identifier: Apache-2.0
//
// Bus publishes a service's events and subscribes to those of other services. Create one per process. It owns the Kafka
// clients, and keeps the outbox and the inbox in the service's database. See docs/build/events.md.
//
//   std::shared_ptr bus = co_await events::Bus::create({.brokers = brokers, .source = "order", .database = &db});
//   bus->subscribe<shop::Charged>("shop.payments", "order",
//       [orders, &outbox = bus->outbox()](shop::Charged charged, sql::Transaction& tx) -> Task<> {
//         co_await orders->set_paid(tx, charged.order_id());
//         co_await outbox.publish(tx, ship_request(charged), charged.order_id());
//       });
//   app.background("events", [bus] { return bus->run(); });
//
// Events with the same key are handled one at a time, in partition order. Different keys are handled concurrently, up
// to BusOptions::max_parallel per group. An offset is committed once every earlier record is handled or dead-lettered.
//
// All instances of a group must share one database, so that a partition's next owner finds its inbox, attempt counts
// and parked events. run() fails with FAILED_PRECONDITION if a running member of the group uses another database.
//
// Publishing makes a PRODUCER span, and each attempt to handle the event a CONSUMER span below it. Their attributes
// messaging.message.id, messaging.message.conversation_id and skerry.event.causation_id show which event caused which.
// The last attempt sets skerry.event.outcome to handled, duplicate, stale, parked, dead or replayed.
#pragma once

#include <chrono>
#include <concepts>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "skerry/async/task.h"
#include "skerry/events/dead_letters.h"
#include "skerry/events/internal/erased_handler.h"
#include "skerry/events/outbox.h"
#include "skerry/events/replays.h"
#include "skerry/events/subscribe.h"
#include "skerry/kafka/properties.h"
#include "skerry/sql/database.h"

namespace skerry::events {

struct BusOptions {
  /// Comma-separated brokers, each as host:port. Unreachable brokers are retried and cause no error.
  std::string brokers;
  /// The service's name, used as the CloudEvents `source` of published events.
  std::string source;
  /// Stores the outbox, inbox, attempt counts and parked events. Must outlive the bus. Without a database, only
  /// publish() and non-transactional handlers work: delivery is at least once, and a restart resets attempt counts.
  sql::Database* database = nullptr;
  /// The maximum number of concurrent handlers per group.
  std::size_t max_parallel = 64;
  /// How many records a group may queue in memory before its partitions are paused.
  std::size_t max_queued = 1'000;
  /// How long the inbox remembers event ids. A duplicate that arrives later is handled again, so this should exceed
  /// both the topics' retention and the time in which a publisher may resend. After a long stop or a restore, older ids
  /// stay until events have been handled for a day.
  std::chrono::hours inbox_retention{24 * 14};
  /// How long an aggregate's version is remembered after its last event. A later event appears to follow a gap and
  /// waits for SubscribeOptions::park_limit.
  std::chrono::hours ordering_retention{24 * 90};
  /// How long running handlers may take at shutdown. They are then cancelled, and their events are redelivered later.
  std::chrono::milliseconds stop_limit{10'000};
  /// Options of the outbox relay. Its `source` is taken from the bus.
  OutboxOptions outbox = {};
  /// Kafka client properties, such as those for TLS and SASL; a service passes app.kafka_properties(). They override
  /// those of SKERRY_KAFKA_CONFIG and SKERRY_KAFKA_PROPERTIES, which the bus reads by itself.
  kafka::Properties properties = {};
  /// How long a group waits for a silent instance before its partitions move. The default is 45 s, or 6 s for brokers
  /// on the loopback interface. The property `session.timeout.ms` overrides it. An instance that loses its partitions
  /// in this way cancels their handlers as soon as it learns of it.
  std::optional<std::chrono::milliseconds> session_timeout = {};
  /// A name that is unique among the instances and survives restarts, such as that of a StatefulSet's pod. An instance
  /// that returns within the session timeout then keeps its partitions, without a rebalance (static membership). The
  /// property `group.instance.id` overrides it.
  std::string group_instance_id = {};
};

namespace internal {

class BusState;

}  // namespace internal

/// publish() and outbox() are thread-safe. The bus must outlive the tasks that use it.
class Bus {
 public:
  /// Creates the bus and any missing tables. Errors: INVALID_ARGUMENT for malformed broker addresses.
  static Task<std::unique_ptr<Bus>> create(BusOptions options);
  /// Precondition: run() has ended.
  ~Bus();
  Bus(const Bus&) = delete;
  Bus& operator=(const Bus&) = delete;

  /// Publishes immediately and waits for Kafka's acknowledgement. If the event belongs to a database change, use the
  /// outbox instead. Errors: those of make_event; UNAVAILABLE if Kafka does not respond in time, in which case the
  /// event may still be published; FAILED_PRECONDITION if a change of its schema breaks a subscriber. A scheduled event
  /// is stored in a transaction of its own, which needs a database.
  template <EventMessage M>
  SKERRY_COPIES_ARGUMENTS Task<> publish(const M& message, std::string key, PublishOptions options = {}) {
    return send(make_event(message, source(), std::move(key), std::move(options)));
  }
  Task<> publish(OutgoingEvent event) { return send(std::move(event)); }

  const std::string& source() const;
  /// Precondition: the bus has a database.
  Outbox& outbox();
  /// Manages the dead letters on this bus's brokers.
  DeadLetters& dead_letters();
  /// Starts and watches replays on this bus's brokers.
  Replays& replays();

  /// Registers a handler for the topic's events of type T. Each event goes to one instance of the group. Call this
  /// before run(), which reports invalid subscriptions: two handlers for one type, conflicting options for one topic
  /// and group, an invalid name, or a missing database for a transactional handler, a retry queue or an ordering other
  /// than kAsReceived.
  template <EventMessage T, class H>
  void subscribe(std::string topic, std::string group, H handler, SubscribeOptions options = {}) {
    add(std::move(topic), std::move(group), internal::erase<T>(std::move(handler)), std::move(options));
  }

  /// Relays the outbox and handles events until cancelled. Then it stops receiving, waits for running handlers
  /// (BusOptions::stop_limit), commits offsets and leaves the groups. Call it only once.
  Task<> run();

 private:
  friend class ServiceBus;
  explicit Bus(std::unique_ptr<internal::BusState> state);
  Task<> send(Result<OutgoingEvent> event);
  void add(std::string topic, std::string group, internal::ErasedHandler handler, SubscribeOptions options);

  std::unique_ptr<internal::BusState> state_;
};

}  // namespace skerry::events
