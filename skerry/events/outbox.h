// SPDX-License-Identifier: Apache-2.0
//
// Outbox publishes events in the SQL transaction that changes the business data, so either both happen or neither does,
// even after a crash. publish() only writes a row. The relay sends committed rows to Kafka and deletes them once they
// are acknowledged.
//
//   co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
//     co_await store.insert(tx, order);
//     co_await outbox.publish(tx, accepted, order.id);
//   });
//
// Delivery is at least once, and events with the same key are sent in commit order. After a crash between the
// acknowledgement and the deletion, the event is sent again with the same id, and subscribers with an inbox drop it.
//
// Several processes may share the database. The keys are divided into shards: eight on PostgreSQL, one on SQLite. One
// process relays a shard at a time, under a lease in the database that another takes over if the holder dies or stalls
// (OutboxOptions::lease). A commit wakes the relay immediately. A periodic sweep finds rows left by other processes.
//
// Invariants:
//  1. Within a key, `position` order is commit order: SQLite has one writer, and on PostgreSQL publish() locks the key
//     until the transaction ends.
//  2. For each topic and key, Kafka stores no row without all those of lower positions.
//  3. Only the relay that has sent a row deletes it, and only after Kafka has acknowledged it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/async/task.h"
#include "skerry/events/publish.h"
#include "skerry/sql/database.h"

namespace skerry::events {

struct OutboxOptions {
  /// The service's name, used as the events' `source`.
  std::string source;
  /// The maximum number of rows that the relay reads and sends together. It holds about 20 MiB of rows at most.
  std::size_t max_batch = 500;
  /// How often the relay checks for rows that no commit in this process announced.
  std::chrono::milliseconds sweep_interval{2'000};
  /// How long until another process takes over from a stalled relay. A working relay renews its lease.
  std::chrono::milliseconds lease{5'000};
  /// The delay before retrying a row that Kafka rejected. It doubles each time, up to max_retry. Later rows with the
  /// same key wait, while other keys continue.
  std::chrono::milliseconds first_retry{200};
  std::chrono::milliseconds max_retry{30'000};
  /// Runs before an event is stored, and refuses it by failing. A Bus sets it to its schema check.
  std::function<Task<>(const OutgoingEvent&)> check = {};
};

/// The unsent events in the outbox, for metrics and tools.
struct OutboxBacklog {
  std::int64_t events = 0;
  /// The age of the oldest unsent event.
  std::optional<std::chrono::milliseconds> oldest_age;
};

namespace internal {
class BusState;
class OutboxStore;
class Schedule;
struct EventMetrics;
struct RelaySender;
}  // namespace internal

/// Thread-safe. The database must outlive the outbox.
class Outbox {
 public:
  /// Sends a record and returns once Kafka has acknowledged it. The relay makes concurrent calls.
  using Send = std::function<Task<>(kafka::Record)>;

  /// Creates the outbox and any missing tables. Metrics go to the current task's Telemetry, which must outlive it.
  static Task<std::unique_ptr<Outbox>> create(sql::Database& database, OutboxOptions options);
  ~Outbox();
  Outbox(const Outbox&) = delete;
  Outbox& operator=(const Outbox&) = delete;

  /// Publishes the message when `tx` commits. `tx` must belong to this outbox's database. The publishing span is stored
  /// in the row and becomes the parent of the handlers' spans. Errors: those of make_event and of the database.
  template <EventMessage M>
  SKERRY_COPIES_ARGUMENTS Task<> publish(sql::Transaction& tx, const M& message, std::string key,
                                         PublishOptions options = {}) {
    return store(tx, make_event(message, source(), std::move(key), std::move(options)));
  }
  /// Publishes an existing event, replacing its span with the publishing span. `tx` must outlive the task.
  Task<> publish(sql::Transaction& tx, OutgoingEvent event) { return store(tx, std::move(event)); }

  /// Cancels the scheduled event with this PublishOptions::schedule_name when `tx` commits. Returns false if there is
  /// none, or if it is already on its way to Kafka.
  Task<bool> cancel(sql::Transaction& tx, std::string schedule_name);

  /// Relays until cancelled, and releases scheduled events when they are due. Run it once per process; Bus::run()
  /// already does.
  Task<> relay(Send send);

  const std::string& source() const { return options_.source; }
  Task<OutboxBacklog> backlog();

 private:
  friend class internal::BusState;

  Outbox(sql::Database& database, OutboxOptions options);
  Task<> relay_through(internal::RelaySender sender);
  Task<> store(sql::Transaction& tx, Result<OutgoingEvent> event);
  Task<> enqueue(sql::Transaction& tx, OutgoingEvent outgoing);

  const OutboxOptions options_;
  const std::unique_ptr<internal::OutboxStore> store_;
  const std::unique_ptr<internal::EventMetrics> metrics_;
  const std::unique_ptr<internal::Schedule> schedule_;
};

}  // namespace skerry::events
