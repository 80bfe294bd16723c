// SPDX-License-Identifier: Apache-2.0
//
// MemoryBus replaces the broker in a service's tests. The outbox, the inbox, ordering and retries work as in Bus, but
// published records go to a function, and one record is handled at a time.
#pragma once

#include <cstdint>
#include <functional>

#include "skerry/async/channel.h"
#include "skerry/async/sync.h"
#include "skerry/events/bus/subscriptions.h"
#include "skerry/events/outbox.h"
#include "skerry/events/telemetry/metrics.h"

namespace skerry::events::internal {

/// Thread-safe.
class MemoryBus {
 public:
  /// How many records may wait for the service's own handlers.
  static constexpr std::size_t kMaxWaitingRecords = 10'000;

  /// `database` and `outbox` are null without a database, and otherwise outlive this object.
  MemoryBus(sql::Database* database, Outbox* outbox, std::function<void(kafka::Record)> on_publish);

  /// Relays the outbox, and handles what the service publishes to its own subscriptions, until cancelled.
  Task<> run(Subscriptions subscriptions);
  Task<> send(kafka::Record record);
  /// See ServiceBus::deliver.
  Task<> deliver(kafka::Record record);

 private:
  Task<> deliver_to(std::string group, Subscriptions::Topics topics, kafka::Record record);

  sql::Database* const database_;
  Outbox* const outbox_;
  const std::function<void(kafka::Record)> on_publish_;
  EventMetrics metrics_;
  Subscriptions subscriptions_{false};  // constant once running_ is set
  Event running_;
  Channel<kafka::Record> published_{kMaxWaitingRecords};
  Mutex handling_;
  std::int64_t next_offset_ = 0;  // guarded by handling_
};

}  // namespace skerry::events::internal
