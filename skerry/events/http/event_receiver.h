// SPDX-License-Identifier: Apache-2.0
//
// EventReceiver handles the events that a trigger delivers by HTTP, with the inbox and the ordering of a Kafka
// subscription. Each request is one attempt: retries and dead letters are up to the sender, which the status tells
// whether a retry can help.
#pragma once

#include <array>
#include <cstddef>
#include <string>

#include "skerry/async/sync.h"
#include "skerry/events/bus/subscriptions.h"
#include "skerry/events/http_binding.h"
#include "skerry/events/telemetry/metrics.h"
#include "skerry/http/message.h"

namespace skerry::events::internal {

/// Thread-safe.
class EventReceiver {
 public:
  /// `database` may be null, and otherwise has the tables of a GroupStore and outlives this object.
  EventReceiver(Subscriptions subscriptions, sql::Database* database);

  /// Responds with 202 once every event of the request is handled or known as a duplicate.
  Task<http::Response> receive(http::Request request, std::string topic);

 private:
  static constexpr std::size_t kKeyLocks = 256;

  Task<> handle(std::string group, const TopicSubscription* topic, kafka::Record record);
  Task<> attempt(Handling& handling, GroupStore* store);

  const Subscriptions subscriptions_;
  sql::Database* const database_;
  EventMetrics metrics_;
  /// Events with the same key are handled one at a time.
  std::array<Mutex, kKeyLocks> key_locks_;
};

}  // namespace skerry::events::internal
