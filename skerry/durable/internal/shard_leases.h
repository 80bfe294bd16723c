// SPDX-License-Identifier: Apache-2.0
//
// ShardLeases selects the relay of each shard of the outbox, for work that must stay in order.
//
// A relay acquires leases, renews them while it works, and releases them when idle. A process that fails to acquire one
// sets `wanted`, which forces the holder to check for rows again before releasing. The holder therefore relays
// everything committed before the failed attempt, unless it stops, so the other process seldom needs to retry.
#pragma once

#include <array>
#include <bitset>
#include <chrono>
#include <memory>
#include <string>

#include "skerry/durable/internal/housekeeping.h"
#include "skerry/sql/internal/database_clock.h"

namespace skerry::durable {

/// Part of the stored format. SQLite has one shard.
inline constexpr std::uint32_t kServerShards = 8;
using Shards = std::bitset<kServerShards>;
inline Shards all_shards(sql::Engine engine) { return engine == sql::Engine::kSqlite ? Shards(1) : Shards().set(); }
inline const char* shard_column(sql::Engine engine) { return engine == sql::Engine::kSqlite ? "0" : "shard"; }

/// The leases as one owner sees them.
struct LeaseView {
  Shards own;
  /// Those of `own` that another has requested.
  Shards wanted;
  /// The time until each lease expires. Zero for one that acquire() would shorten.
  std::array<std::chrono::milliseconds, kServerShards> left{};
};

/// The statements in `finished` commit together with the change of the leases.
class ShardLeases {
 public:
  ShardLeases(sql::Database& database, std::string owner, std::chrono::milliseconds duration)
      : database_(database), owner_(std::move(owner)), duration_(duration) {}

  Housekeeping& housekeeping() const { return *housekeeping_; }

  Task<LeaseView> read();
  /// Takes the leases that are free, and requests the others.
  Task<LeaseView> acquire(Shards shards);
  Task<LeaseView> renew(Shards shards, Statements finished);
  /// Keeps the leases that another has requested in the meantime.
  Task<LeaseView> release(Shards shards, Statements finished);
  /// Releases them whether or not they have been requested.
  Task<LeaseView> leave(Shards shards, Statements finished);

 private:
  std::string query() const;
  /// A lease that ends after this was written before the clock was set back.
  std::int64_t latest_end(std::int64_t now_ms) const;
  Result<LeaseView> view_of(std::vector<sql::Row> rows) const;
  /// In `assignments` and `condition`, ?1 is the owner, and the arguments of `assignments` begin at ?3.
  Task<LeaseView> change(Shards shards, Statements statements, sql::Statement assignments,
                         std::string condition = "owner = ?1");

  sql::Database& database_;
  const std::string owner_;
  const std::chrono::milliseconds duration_;
  sql::internal::DatabaseClock clock_;
  const std::shared_ptr<Housekeeping> housekeeping_ = Housekeeping::of(database_);
};

}  // namespace skerry::durable
