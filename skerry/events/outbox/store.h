// SPDX-License-Identifier: Apache-2.0
//
// OutboxStore creates the outbox tables, and writes and reads the events in them.
#pragma once

#include <atomic>
#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/durable/internal/floor.h"
#include "skerry/events/outbox.h"
#include "skerry/events/outbox/shards.h"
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
  std::size_t shard = 0;
  /// Topic and key. Rows in a lane are sent sequentially. Each keyless row has its own lane.
  std::string lane;
  /// On a server: identifies the lane in queries. Lanes with the same hash wait for each other.
  std::int64_t lane_hash = 0;
  /// An error if the row is corrupt.
  Result<kafka::Record> record;
  /// The stored size.
  std::size_t bytes = 0;
};

/// A read ends with the row that reaches this size.
inline constexpr std::size_t kMaxOutboxReadBytes = std::size_t{4} << 20;

struct OutboxRead {
  std::vector<OutboxRow> rows;
  /// No limit has cut the read short.
  bool is_at_end = false;
};

/// The rows that a relay does not need to read again.
struct OutboxCursor {
  /// Applies if positions commit in order.
  std::int64_t after = 0;
  /// Applies otherwise: the hashes of the lanes that are in flight or backing off.
  std::vector<std::int64_t> blocked_lanes = {};
  /// Likewise: the rows that have been sent, and are not yet deleted.
  std::vector<OutboxRowId> sent = {};
};

/// How the commits of this process reach its relay.
struct OutboxCommits {
  /// The bits of the shards that have new rows.
  std::atomic<std::uint32_t> shards = 0;
  const Channel<bool> wake{1};
};

/// Safe to use from any worker.
class OutboxStore {
 public:
  explicit OutboxStore(sql::Database& database) : database_(database) {}
  OutboxStore(const OutboxStore&) = delete;
  OutboxStore& operator=(const OutboxStore&) = delete;

  sql::Database& database() { return database_; }
  OutboxCommits& commits() { return *commits_; }
  Shards shards() const { return durable::all_shards(database_.engine()); }
  /// False on a server, where a row may become visible after rows with higher positions and other keys.
  bool commits_in_order() const { return on_sqlite(); }

  Task<> create_tables();
  Task<> insert(sql::Transaction& tx, OutgoingEvent event);

  /// Returns up to `limit` rows and about kMaxOutboxReadBytes, in order.
  Task<OutboxRead> read(Shards shards, OutboxCursor cursor, std::size_t limit, durable::OutboxFloor& floor);
  /// The age of the first row of each shard that has one. It is negative if the clock has gone back since.
  Task<std::map<std::size_t, std::chrono::milliseconds>> first_rows(durable::OutboxFloor& floor);
  /// Reads all rows.
  Task<OutboxBacklog> backlog(durable::OutboxFloor& floor);
  durable::Statements removal_of(const std::vector<OutboxRowId>& sent) const;

 private:
  sql::Statement next_rows(Shards shards, OutboxCursor cursor, std::size_t limit, durable::OutboxFloor& floor) const;
  bool on_sqlite() const { return database_.engine() == sql::Engine::kSqlite; }
  bool on_mysql() const { return database_.engine() == sql::Engine::kMysql; }

  sql::Database& database_;
  sql::internal::DatabaseClock clock_;
  /// Shared with transactions, which may commit after the outbox is gone.
  const std::shared_ptr<OutboxCommits> commits_ = std::make_shared<OutboxCommits>();
};

}  // namespace skerry::events::internal
