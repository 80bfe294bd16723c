// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/outbox/store.h"

#include <boost/describe/class.hpp>
#include <fmt/ranges.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "skerry/base/encoding.h"
#include "skerry/base/ids.h"
#include "skerry/durable/internal/receipt.h"
#include "skerry/events/storage/record_storage.h"
#include "skerry/sql/internal/portable_script.h"

namespace skerry::events::internal {
namespace {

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
  std::uint32_t shard = 0;
  std::int64_t lane = 0;
  std::optional<sql::Blob> small_record;
};
BOOST_DESCRIBE_STRUCT(StoredRow, (), (position, created_at, shard, lane, small_record))

// Larger records are read one by one, and only as far as the read has room for them.
constexpr const char* kSmallRecord = "case when length(record) <= 8192 then record end as small_record";

struct FirstRow {
  std::uint32_t shard = 0;
  std::int64_t position = 0, created_at = 0;
};
BOOST_DESCRIBE_STRUCT(FirstRow, (), (shard, position, created_at))

// An OutboxRowId as one number, for lists.
constexpr const char* kRowTag = "(created_at * 1048576 + position % 1048576)";
std::vector<std::int64_t> tags_of(const std::vector<OutboxRowId>& rows) {
  constexpr std::int64_t kFactor = 1'048'576;
  std::vector<std::int64_t> tags;
  for (const OutboxRowId& row : rows) tags.push_back(row.created_at * kFactor + row.position % kFactor);
  return tags;
}

// On MySQL, each length of a list is another prepared statement, which would push the user's out of the cache.
void pad_list(std::vector<std::int64_t>& list) {
  list.resize(std::bit_ceil(std::max<std::size_t>(list.size(), 16)), -1);
}

std::string lane_of(std::int64_t position, const kafka::Record& record) {
  return record.key ? record.topic + "=" + *record.key : record.topic + "@" + std::to_string(position);
}

}  // namespace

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

Task<> OutboxStore::insert(sql::Transaction& tx, OutgoingEvent event) {
  const kafka::Record record = to_record(std::move(event));
  const std::int64_t now = co_await clock_.synchronize(tx);
  sql::Statement insert{"insert into skerry_outbox (created_at, record) values (?, ?)",
                        sql::values(now, sql::Blob{store_record(record)})};
  std::uint32_t shard = 0;
  if (!on_sqlite()) {
    const std::uint32_t hash = record.key ? crc32c(*record.key) : static_cast<std::uint32_t>(random_u64());
    shard = outbox_shard(hash);
    std::ranges::move(sql::values(shard, outbox_lane(record.topic, hash)), std::back_inserter(insert.arguments));
    // The position is drawn under the key's lock. A row without a key has no order, and a null locks nothing.
    const auto lock = record.key ? std::optional(hash % kKeyLocks) : std::nullopt;
    if (on_mysql()) {
      if (lock) co_await tx.execute("select id from skerry_outbox_lock where id = ? for update", lock);
      insert.sql = "insert into skerry_outbox (created_at, record, shard, lane) values (?, ?, ?, ?)";
    } else {
      insert.sql =
          "insert into skerry_outbox (created_at, record, shard, lane) select ?, ?, ?, ? "
          "from pg_advisory_xact_lock('skerry_outbox'::regclass::integer, ?)";
      insert.arguments.push_back(sql::values(lock).front());
    }
  }
  co_await durable::add_to_outbox(tx, durable::kEventOutbox, std::move(insert));
  tx.on_commit([commits = commits_, shard] {
    commits->shards |= 1U << shard;
    commits->wake.try_send(true);
  });
}

sql::Statement OutboxStore::next_rows(Shards shards, OutboxCursor cursor, std::size_t limit,
                                      durable::OutboxFloor& floor) const {
  sql::Statement query{
      fmt::format("select position, created_at, 0 as shard, 0 as lane, {} from skerry_outbox where position > ?",
                  kSmallRecord),
      sql::values(cursor.after)};
  const std::string first = fmt::format(" order by position limit {}", limit);
  if (!on_sqlite()) {
    std::vector<std::int64_t> numbers;
    for (std::uint32_t shard = 0; shard < kServerShards; ++shard) {
      if (shards[shard]) numbers.push_back(shard);
    }
    std::vector<std::int64_t> sent = tags_of(cursor.sent);
    for (std::vector<std::int64_t>* list : {&numbers, &cursor.blocked_lanes, &sent}) {
      if (on_mysql()) pad_list(*list);
    }
    query.arguments = sql::values(std::move(numbers), std::move(cursor.blocked_lanes), std::move(sent));
    // Shard by shard on PostgreSQL, whose one plan must also suit a backlog in the shards of another relay.
    query.sql =
        on_mysql()
            ? fmt::format(
                  "select position, created_at, shard, lane, {} from skerry_outbox where shard in (?) and lane not "
                  "in (?) and {} not in (?)",
                  kSmallRecord, kRowTag)
            : fmt::format(
                  "select found.* from unnest(cast(? as bigint[])) as own, lateral (select position, created_at, "
                  "shard, lane, {} from skerry_outbox where shard = own and lane not in (select unnest(cast(? as "
                  "bigint[]))) and {} not in (select unnest(cast(? as bigint[]))) and {}{}) as found",
                  kSmallRecord, kRowTag, floor.condition(query.arguments), first);
  }
  query.sql += first;
  return query;
}

Task<OutboxRead> OutboxStore::read(Shards shards, OutboxCursor cursor, std::size_t limit, durable::OutboxFloor& floor) {
  sql::Statement query = next_rows(shards, std::move(cursor), limit, floor);
  std::vector<StoredRow> stored = co_await database_.query<StoredRow>(query.sql, std::move(query.arguments));
  OutboxRead found{.rows = {}, .is_at_end = stored.size() < limit};
  std::size_t bytes = 0;
  for (StoredRow& row : stored) {
    if (bytes >= kMaxOutboxReadBytes) {
      found.is_at_end = false;
      break;
    }
    floor.note_seen(row.position);
    std::optional<sql::Blob> blob = std::move(row.small_record);
    if (!blob) {
      blob = co_await database_.one<sql::Blob>("select record from skerry_outbox where position = ? and created_at = ?",
                                               row.position, row.created_at);
    }
    if (!blob) continue;  // discarded meanwhile
    bytes += blob->bytes.size();
    Result<kafka::Record> record = load_record(blob->bytes);
    std::string lane = record ? lane_of(row.position, *record) : "@" + std::to_string(row.position);
    found.rows.push_back({.id = {row.position, row.created_at},
                          .shard = row.shard,
                          .lane = std::move(lane),
                          .lane_hash = row.lane,
                          .record = std::move(record),
                          .bytes = blob->bytes.size()});
  }
  co_return found;
}

Task<std::map<std::size_t, std::chrono::milliseconds>> OutboxStore::first_rows(durable::OutboxFloor& floor) {
  sql::Statement query;
  for (std::size_t shard = 0; shard < shards().count(); ++shard) {
    query.sql += fmt::format(
        "{0}select * from (select {1} as shard, position, created_at from skerry_outbox where {1} = {2} and {3} order "
        "by position limit 1) as of_{2}",
        shard == 0 ? "" : " union all ", durable::shard_column(database_.engine()), shard,
        floor.condition(query.arguments));
  }
  const auto rows = co_await database_.query<FirstRow>(query.sql, std::move(query.arguments));
  std::map<std::size_t, std::chrono::milliseconds> ages;
  for (const FirstRow& row : rows) {
    floor.note_seen(row.position);
    const std::int64_t now = co_await clock_.synchronize(database_);
    ages.emplace(row.shard, now - row.created_at);
  }
  co_return ages;
}

Task<OutboxBacklog> OutboxStore::backlog(durable::OutboxFloor& floor) {
  sql::Statement query{"select count(*) from skerry_outbox where "};
  query.sql += floor.condition(query.arguments);
  OutboxBacklog unsent;
  unsent.events = co_await database_.exactly_one<std::int64_t>(query.sql, std::move(query.arguments));
  if (unsent.events == 0) co_return unsent;
  // Positions tell which rows are oldest, whatever the clock has done since.
  const auto ages = co_await first_rows(floor);
  std::chrono::milliseconds oldest{0};
  for (const auto& [shard, age] : ages) oldest = std::max(oldest, std::chrono::abs(age));
  unsent.oldest_age = oldest;
  co_return unsent;
}

durable::Statements OutboxStore::removal_of(const std::vector<OutboxRowId>& sent) const {
  std::vector<std::int64_t> positions;
  for (const OutboxRowId& row : sent) positions.push_back(row.position);
  if (!on_sqlite() || sent.empty())
    return durable::removal_of(database_.engine(), durable::kEventOutbox, {"position", kRowTag}, positions,
                               tags_of(sent));
  // One prepared statement for any number of rows. SQLite never uses a position again.
  return {{"delete from skerry_outbox where position in (select value from json_each(?))",
           sql::values(fmt::format("[{}]", fmt::join(positions, ",")))}};
}

}  // namespace skerry::events::internal
