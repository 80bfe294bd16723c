// SPDX-License-Identifier: Apache-2.0
//
// OutboxStore accesses the outbox tables: the events, and the lease that selects the relaying process.
//
// A relay acquires the lease, renews it while it works, and releases it when idle. A process that fails to acquire it
// sets `wanted`, which forces the holder to check for rows again before releasing. The holder therefore relays
// everything committed before the failed attempt, and the other process need not retry.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "skerry/events/outbox.h"

namespace skerry::events::internal {

struct OutboxRow {
  std::int64_t position = 0;
  /// Topic and key. Rows in a lane are sent sequentially. Each keyless row has its own lane.
  std::string lane;
  kafka::Record record;
};

/// Safe to use from any worker.
class OutboxStore {
 public:
  explicit OutboxStore(sql::Database& database) : database_(database) {}
  OutboxStore(const OutboxStore&) = delete;
  OutboxStore& operator=(const OutboxStore&) = delete;

  Task<> create_tables();
  Task<> insert(sql::Transaction& tx, OutgoingEvent event);

  /// Returns up to `limit` rows after a position, in order.
  Task<std::vector<OutboxRow>> rows(std::int64_t after, std::size_t limit);
  /// Deletes the rows and renews the owner's lease. Returns false if the lease has another owner now.
  Task<bool> finish(std::vector<std::int64_t> positions, std::string owner, std::chrono::milliseconds lease);
  Task<OutboxBacklog> backlog();

  /// Returns nullopt if `owner` now holds the lease, otherwise the current holder's remaining time.
  Task<std::optional<std::chrono::milliseconds>> acquire(std::string owner, std::chrono::milliseconds lease);
  /// Returns false and keeps the lease if another relay has requested it in the meantime.
  Task<bool> release(std::string owner);

 private:
  sql::Database& database_;
};

}  // namespace skerry::events::internal
