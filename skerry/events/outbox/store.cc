// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/outbox/store.h"

#include <boost/describe/class.hpp>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "skerry/base/encoding.h"
#include "skerry/base/ids.h"
#include "skerry/events/outbox/shards.h"
#include "skerry/events/storage/record_storage.h"
#include "skerry/sql/internal/portable_script.h"

namespace skerry::events::internal {
namespace {

// Keys share locks, so that a transaction with many events does not overflow the server's lock table. Part of the
// stored format: all instances must map a key to the same lock.
constexpr std::uint32_t kKeyLocks = 1'024;

constexpr const char* kPostgresOutbox = R"(
create table skerry_outbox (position bigint generated always as identity primary key, created_at bigint not null,
  record bytea not null, shard integer not null, lane bigint not null);
create index skerry_outbox_by_shard on skerry_outbox (shard, position);
create table skerry_outbox_lease (shard integer primary key, owner text, expires_at bigint not null default 0,
  wanted integer not null default 0);
)";

// The keys' locks are rows, because MySQL detects no deadlock between a named lock and a row lock.
constexpr const char* kMysqlOutbox = R"(
create table skerry_outbox (position {serial}, created_at bigint not null, record longblob not null,
  shard integer not null, lane bigint not null, index skerry_outbox_by_shard (shard, position)) {strict};
create table skerry_outbox_lease (shard integer primary key, owner text, expires_at bigint not null default 0,
  wanted integer not null default 0) {strict};
create table skerry_outbox_lock (id integer primary key) {strict};
)";

Task<> insert_numbers(sql::Transaction& tx, std::string table, std::string column, std::uint32_t count) {
  std::vector<std::vector<sql::Value>> rows;
  for (std::uint32_t i = 0; i < count; ++i) rows.push_back(sql::values(i));
  co_await tx.copy_rows(std::move(table), std::vector(1, column), std::move(rows));
}

struct StoredRow {
  std::int64_t position = 0;
  std::int64_t created_at = 0;
  std::int64_t lane = 0;
  sql::Blob record;
};
BOOST_DESCRIBE_STRUCT(StoredRow, (), (position, created_at, lane, record))

struct BacklogRow {
  std::int64_t events = 0;
  std::optional<std::int64_t> oldest;
};
BOOST_DESCRIBE_STRUCT(BacklogRow, (), (events, oldest))

std::string lane_of(std::int64_t position, const kafka::Record& record) {
  return record.key ? record.topic + "=" + *record.key : record.topic + "@" + std::to_string(position);
}

}  // namespace

std::size_t OutboxStore::shards() const { return on_sqlite() ? 1 : kServerShards; }

std::string OutboxStore::lease_of(std::size_t shard) const {
  return on_sqlite() ? "true" : fmt::format("shard = {}", shard);
}

std::vector<sql::Statement> OutboxStore::removal_of(const std::vector<OutboxRowId>& rows) const {
  std::vector<sql::Statement> statements;
  if (rows.empty()) return statements;
  if (on_mysql()) {
    // For a list, MySQL may scan the table, and then waits for the rows of open transactions.
    for (const OutboxRowId& row : rows)
      statements.push_back({"delete from skerry_outbox where position = ? and created_at = ?",
                            sql::values(row.position, row.created_at)});
    return statements;
  }
  std::vector<std::int64_t> positions, times;
  for (const OutboxRowId& row : rows) {
    positions.push_back(row.position);
    times.push_back(row.created_at);
  }
  if (on_sqlite()) {
    return {{"delete from skerry_outbox where position in (select value from json_each(?))",
             sql::values(fmt::format("[{}]", fmt::join(positions, ",")))}};
  }
  // `is true` prevents a join, whose plan would depend on the statistics of a table that is usually empty.
  return {
      {"delete from skerry_outbox where position = any(cast(?1 as bigint[])) and ((position, created_at) in "
       "(select * from unnest(cast(?1 as bigint[]), cast(?2 as bigint[])))) is true",
       sql::values(std::move(positions), std::move(times))}};
}

// On PostgreSQL, a batch reaches the server together with its commit, so a relay that freezes leaves no lease locked.
Task<sql::StatementResult> OutboxStore::run_batch(std::vector<sql::Statement> statements) {
  auto results = co_await database_.batch({.isolation = sql::Isolation::kReadCommitted}, std::move(statements));
  co_return std::move(results.back());
}

Task<> OutboxStore::create_tables() {
  co_await database_.fill_once("skerry_outbox_1", [](sql::Transaction& tx) -> Task<> {
    if (tx.engine() == sql::Engine::kPostgres) {
      co_await tx.script(kPostgresOutbox);
      co_await tx.execute("insert into skerry_outbox_lease (shard) select generate_series(0, ?)", kServerShards - 1);
      co_return;
    }
    if (tx.engine() == sql::Engine::kMysql) {
      co_await sql::internal::portable_script(tx, kMysqlOutbox);
      co_await insert_numbers(tx, "skerry_outbox_lease", "shard", kServerShards);
      co_return co_await insert_numbers(tx, "skerry_outbox_lock", "id", kKeyLocks);
    }
    // autoincrement: a deleted row's position is never reused.
    co_await tx.script(
        "create table skerry_outbox (position integer primary key autoincrement, created_at integer not null, "
        "record blob not null) strict;"
        "create table skerry_outbox_lease (only integer primary key check (only = 1), owner text, "
        "expires_at integer not null, wanted integer not null) strict;"
        "insert into skerry_outbox_lease values (1, null, 0, 0);");
  });
}

Task<std::size_t> OutboxStore::insert(sql::Transaction& tx, OutgoingEvent event) {
  const kafka::Record record = to_record(std::move(event));
  sql::Blob stored{store_record(record)};
  const std::int64_t now = co_await clock_.synchronize(tx);
  if (on_sqlite()) {
    co_await tx.execute("insert into skerry_outbox (created_at, record) values (?, ?)", now, std::move(stored));
    co_return std::size_t{0};
  }
  const std::uint32_t hash = record.key ? crc32c(*record.key) : static_cast<std::uint32_t>(random_u64());
  // The position is drawn under the key's lock. A row without a key has no order, and a null locks nothing.
  const auto lock = record.key ? std::optional(hash % kKeyLocks) : std::nullopt;
  if (on_mysql()) {
    if (lock) co_await tx.execute("select id from skerry_outbox_lock where id = ? for update", lock);
    co_await tx.execute("insert into skerry_outbox (created_at, record, shard, lane) values (?, ?, ?, ?)", now,
                        std::move(stored), outbox_shard(hash), outbox_lane(record.topic, hash));
    co_return std::size_t{outbox_shard(hash)};
  }
  co_await tx.execute(
      "insert into skerry_outbox (created_at, record, shard, lane) select ?, ?, ?, ? "
      "from pg_advisory_xact_lock('skerry_outbox'::regclass::integer, ?)",
      now, std::move(stored), outbox_shard(hash), outbox_lane(record.topic, hash), lock);
  co_return std::size_t{outbox_shard(hash)};
}

Task<std::vector<OutboxRow>> OutboxStore::rows(std::size_t shard, OutboxCursor cursor, std::size_t limit) {
  std::vector<StoredRow> stored;
  if (on_sqlite()) {
    stored = co_await database_.query<StoredRow>(
        "select position, created_at, 0 as lane, record from skerry_outbox where position > ? order by position limit "
        "?",
        cursor.after, static_cast<std::int64_t>(limit));
  } else if (on_mysql()) {
    stored = co_await database_.query<StoredRow>(
        "select position, created_at, lane, record from skerry_outbox where shard = ? and lane not in (?) "
        "order by position limit ?",
        static_cast<std::int64_t>(shard), std::move(cursor.blocked_lanes), static_cast<std::int64_t>(limit));
  } else {
    sql::StatementResult found =
        co_await run_batch({{"select position, created_at, lane, record from skerry_outbox where shard = ? "
                             "and lane not in (select unnest(cast(? as bigint[]))) order by position limit ?",
                             sql::values(static_cast<std::int64_t>(shard), std::move(cursor.blocked_lanes),
                                         static_cast<std::int64_t>(limit))}});
    stored = co_await sql::rows_as<StoredRow>(std::move(found.rows));
  }
  std::vector<OutboxRow> rows;
  rows.reserve(stored.size());
  for (const StoredRow& row : stored) {
    Result<kafka::Record> record = load_record(row.record.bytes);
    std::string lane = record ? lane_of(row.position, *record) : "@" + std::to_string(row.position);
    rows.push_back({.id = {row.position, row.created_at},
                    .lane = std::move(lane),
                    .lane_hash = row.lane,
                    .record = std::move(record)});
  }
  co_return rows;
}

Task<OutboxLease> OutboxStore::finish(std::size_t shard, std::vector<OutboxRowId> sent, std::string owner,
                                      std::chrono::milliseconds lease) {
  const std::int64_t now = co_await clock_.synchronize(database_);
  const std::string own = "owner = ? and " + lease_of(shard);
  std::vector<sql::Statement> statements = removal_of(sent);
  statements.push_back(
      {"update skerry_outbox_lease set expires_at = ? where " + own, sql::values(now + lease.count(), owner)});
  statements.push_back({"select wanted from skerry_outbox_lease where " + own, sql::values(owner)});
  const sql::StatementResult held = co_await run_batch(std::move(statements));
  if (held.rows.empty()) co_return OutboxLease::kLost;
  const bool is_wanted = co_await held.rows.front().as<bool>();
  co_return is_wanted ? OutboxLease::kWanted : OutboxLease::kHeld;
}

Task<OutboxBacklog> OutboxStore::backlog() {
  const auto row =
      co_await database_.one<BacklogRow>("select count(*) as events, min(created_at) as oldest from skerry_outbox");
  OutboxBacklog backlog{.events = row->events, .oldest_age = {}};
  if (row->oldest) {
    const std::int64_t now = co_await clock_.synchronize(database_);
    backlog.oldest_age = std::max(std::chrono::milliseconds(now - *row->oldest), std::chrono::milliseconds(0));
  }
  co_return backlog;
}

Task<std::optional<std::chrono::milliseconds>> OutboxStore::acquire(std::size_t shard, std::string owner,
                                                                    std::chrono::milliseconds lease) {
  const std::int64_t now = co_await clock_.synchronize(database_);
  const std::string row = lease_of(shard);
  // The first statement also locks the row, so the holder cannot release the lease between the statements.
  const sql::StatementResult held =
      co_await run_batch({{"update skerry_outbox_lease set wanted = 1 where " + row},
                          {"update skerry_outbox_lease set owner = ?, expires_at = ?, wanted = 0 "
                           "where (owner is null or owner = ? or expires_at <= ?) and " +
                               row,
                           sql::values(owner, now + lease.count(), owner, now)},
                          {"select expires_at from skerry_outbox_lease where wanted = 1 and " + row}});
  if (held.rows.empty()) co_return std::nullopt;
  const std::int64_t expires = co_await held.rows.front().as<std::int64_t>();
  co_return std::chrono::milliseconds(expires - now);
}

Task<bool> OutboxStore::release(std::size_t shard, std::vector<OutboxRowId> sent, std::string owner) {
  const std::string own = "owner = ? and " + lease_of(shard);
  std::vector<sql::Statement> statements = removal_of(sent);
  statements.push_back({"update skerry_outbox_lease set owner = null where wanted = 0 and " + own, sql::values(owner)});
  statements.push_back({"update skerry_outbox_lease set wanted = 0 where " + own, sql::values(owner)});
  const sql::StatementResult kept = co_await run_batch(std::move(statements));
  co_return kept.changes == 0;
}

Task<> OutboxStore::leave(std::size_t shard, std::vector<OutboxRowId> sent, std::optional<std::string> owner) {
  std::vector<sql::Statement> statements = removal_of(sent);
  if (owner) {
    statements.push_back(
        {"update skerry_outbox_lease set owner = null where owner = ? and " + lease_of(shard), sql::values(*owner)});
  }
  if (!statements.empty()) co_await run_batch(std::move(statements));
}

}  // namespace skerry::events::internal
