// SPDX-License-Identifier: Apache-2.0
//
// OutboxStore accesses the outbox tables: the events, and for each shard the lease that selects its relay.
//
// A relay acquires the lease, renews it while it works, and releases it when idle. A process that fails to acquire it
// sets `wanted`, which forces the holder to check for rows again before releasing. The holder therefore relays
// everything committed before the failed attempt, unless it stops, so the other process seldom needs to retry.
#pragma once

#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "skerry/events/outbox.h"
#include "skerry/sql/internal/database_clock.h"

namespace skerry::events::internal {

/// A failover that loses commits gives their positions to new rows, so a position alone does not identify a row.
struct OutboxRowId {
  std::int64_t position = 0;
  std::int64_t created_at = 0;

  auto operator<=>(const OutboxRowId&) const = default;
};

struct OutboxRow {
  OutboxRowId id;
  /// Topic and key. Rows in a lane are sent sequentially. Each keyless row has its own lane.
  std::string lane;
  /// On a server: identifies the lane in queries. Lanes with the same hash wait for each other.
  std::int64_t lane_hash = 0;
  /// An error if the row is corrupt.
  Result<kafka::Record> record;
};

/// The rows that a relay does not need to read again.
struct OutboxCursor {
  /// Applies if positions commit in order.
  std::int64_t after = 0;
  /// Applies otherwise: the hashes of the lanes that are in flight or backing off.
  std::vector<std::int64_t> blocked_lanes = {};
};

/// kWanted: the lease is still held, and another relay has requested it.
enum class OutboxLease : std::uint8_t { kHeld, kWanted, kLost };

/// Safe to use from any worker.
class OutboxStore {
 public:
  explicit OutboxStore(sql::Database& database) : database_(database) {}
  OutboxStore(const OutboxStore&) = delete;
  OutboxStore& operator=(const OutboxStore&) = delete;

  sql::Database& database() { return database_; }
  std::size_t shards() const;
  /// False on a server, where a row may become visible after rows with higher positions and other keys.
  bool commits_in_order() const { return on_sqlite(); }

  Task<> create_tables();
  /// Returns the row's shard.
  Task<std::size_t> insert(sql::Transaction& tx, OutgoingEvent event);

  /// Returns up to `limit` rows in order.
  Task<std::vector<OutboxRow>> rows(std::size_t shard, OutboxCursor cursor, std::size_t limit);
  /// Deletes the rows and renews the owner's lease.
  Task<OutboxLease> finish(std::size_t shard, std::vector<OutboxRowId> sent, std::string owner,
                           std::chrono::milliseconds lease);
  Task<OutboxBacklog> backlog();

  /// Returns nullopt if `owner` now holds the lease, otherwise the current holder's remaining time.
  Task<std::optional<std::chrono::milliseconds>> acquire(std::size_t shard, std::string owner,
                                                         std::chrono::milliseconds lease);
  /// Deletes the rows too. Returns false and keeps the lease if another relay has requested it in the meantime.
  Task<bool> release(std::size_t shard, std::vector<OutboxRowId> sent, std::string owner);
  /// Deletes the rows, and releases the lease of `owner`, if there is one, whether or not it has been requested.
  Task<> leave(std::size_t shard, std::vector<OutboxRowId> sent, std::optional<std::string> owner);

 private:
  bool on_sqlite() const { return database_.engine() == sql::Engine::kSqlite; }
  bool on_mysql() const { return database_.engine() == sql::Engine::kMysql; }
  /// The SQL condition for a shard's lease.
  std::string lease_of(std::size_t shard) const;
  std::vector<sql::Statement> removal_of(const std::vector<OutboxRowId>& rows) const;
  /// Runs the statements as one transaction and returns the result of the last.
  Task<sql::StatementResult> run_batch(std::vector<sql::Statement> statements);

  sql::Database& database_;
  sql::internal::DatabaseClock clock_;
};

}  // namespace skerry::events::internal
