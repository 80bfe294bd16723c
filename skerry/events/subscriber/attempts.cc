// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/attempts.h"

#include <boost/describe/class.hpp>

#include <algorithm>
#include <string_view>
#include <utility>

#include "skerry/events/publish.h"
#include "skerry/events/storage/record_storage.h"
#include "skerry/events/storage/tables.h"
#include "skerry/events/storage/wall_clock.h"
#include "skerry/sql/upsert.h"

namespace skerry::events::internal {
namespace {

struct HoldRow {
  sql::Blob key;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
};
BOOST_DESCRIBE_STRUCT(HoldRow, (), (key, partition, offset))

struct TurnRow {
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::optional<sql::Blob> record;
};
BOOST_DESCRIBE_STRUCT(TurnRow, (), (partition, offset, record))

Task<std::uint32_t> add_attempts(sql::Transaction& tx, std::string consumer, RecordPosition position,
                                 std::int32_t change) {
  const std::string upsert =
      sql::upsert(tx,
                  "insert into skerry_attempts values (?, ?, ?, ?, ?, ?) "
                  "on conflict (consumer, topic, \"partition\", \"offset\") "
                  "do update set attempts = skerry_attempts.attempts + ?, last_at = excluded.last_at");
  std::string query = upsert + " returning attempts";
  std::vector<sql::Value> arguments = sql::values(std::move(consumer), std::move(position.topic), position.partition,
                                                  position.offset, std::max(change, 0), now_ms(), change);
  if (tx.engine() == sql::Engine::kMysql) {
    co_await tx.execute(upsert, arguments);
    query =
        "select attempts from skerry_attempts "
        "where consumer = ? and topic = ? and \"partition\" = ? and \"offset\" = ?";
    arguments.resize(4);
  }
  const auto attempts = co_await tx.one<std::int32_t>(query, std::move(arguments));
  co_return static_cast<std::uint32_t>(std::max(attempts.value_or(0), 0));
}

sql::Statement removal_for(const std::string& consumer, const RecordPosition& position) {
  return {"delete from skerry_attempts where consumer = ? and topic = ? and \"partition\" = ? and \"offset\" = ?",
          sql::values(consumer, position.topic, position.partition, position.offset)};
}

// Compares the key of the hold `h` in a way that its primary key serves.
std::string hold_key_is(sql::Engine engine, std::string_view key) {
  return engine != sql::Engine::kPostgres ? fmt::format("h.key = {}", key) : fmt::format("h.digest = sha256({})", key);
}

// An instance that does not know skerry_held_events leaves the row there when it releases a hold.
std::string is_still_held(sql::Engine engine) {
  return fmt::format(
      "exists (select 1 from skerry_held_keys h where h.consumer = e.consumer and h.topic = e.topic and {} and "
      "h.partition = e.partition and h.\"offset\" = e.\"offset\")",
      hold_key_is(engine, "e.key"));
}

Task<std::optional<TurnRow>> first_turn(sql::Executor& executor, std::string group, std::string topic,
                                        std::string key) {
  const std::string query = fmt::format(
      "select \"partition\", \"offset\", record from skerry_held_events e "
      "where consumer = ? and topic = ? and lane = ? and \"key\" = ? and {} order by turn limit 1",
      is_still_held(executor.engine()));
  co_return co_await executor.one<TurnRow>(query, group, topic, key_hash(key), sql::Blob{key});
}

// A record's key may be too long for an index, and MariaDB allows no generated column in a primary key.
constexpr const char* kMysqlHeldKeys = R"(
create table skerry_held_keys (id {serial}, consumer {short_key} not null, topic {short_key} not null,
  "key" longblob not null, "partition" bigint not null, "offset" bigint not null,
  digest varbinary(32) as (unhex(sha2("key", 256))) stored,
  unique (digest, consumer, topic, "partition", "offset"), index (consumer, topic, "key"(255))) {strict};
)";

}  // namespace

Task<> Attempts::create_tables(sql::Database& database) {
  co_await change_schema_once(
      database, "skerry_attempts_1",
      "create table skerry_attempts (consumer {short_key} not null, topic {short_key} not null, "
      "\"partition\" {int64} not null, \"offset\" {int64} not null, attempts {int64} not null, "
      "last_at {int64} not null, primary key (consumer, topic, \"partition\", \"offset\")) {clustered};");
}

Task<std::optional<Attempts::Started>> Attempts::start(sql::Database& database, durable::Housekeeping& house,
                                                       RecordPosition position, bool alone) const {
  const std::string first = sql::upsert(database,
                                        "insert into skerry_attempts values (?, ?, ?, ?, 1, ?) on conflict (consumer, "
                                        "topic, \"partition\", \"offset\") do nothing");
  durable::Statements inserts;
  for (const std::string& consumer : {running_, group_})
    inserts.push_back({first, sql::values(consumer, position.topic, position.partition, position.offset, now_ms())});
  const durable::Results added = co_await house.commit(std::move(inserts));
  const bool was_interrupted = added[0].changes == 0;
  if (was_interrupted && !alone) co_return std::nullopt;
  Started started{.attempt = 1};
  if (added[1].changes > 0) co_return started;
  co_await database.transaction(durable::apart(), [&](sql::Transaction& tx) -> Task<> {
    if (was_interrupted) started.interruptions = co_await add_attempts(tx, running_, position, 1) - 1;
    started.attempt = co_await add_attempts(tx, group_, position, 1);
  });
  co_return started;
}

Task<std::uint32_t> Attempts::end(sql::Database& database, RecordPosition position, std::int32_t change) const {
  return database.transaction(durable::apart(),
                              [this, at = std::move(position), change](sql::Transaction& tx) -> Task<std::uint32_t> {
                                const sql::Statement removal = removal_for(running_, at);
                                co_await tx.execute(removal.sql, removal.arguments);
                                co_return co_await add_attempts(tx, group_, at, change);
                              });
}

// Each row by its whole key, since MySQL may scan a small table for a list.
durable::Statements Attempts::removal_of(const RecordPosition& position) const {
  return {removal_for(running_, position), removal_for(group_, position)};
}

Task<std::int64_t> Attempts::prune(sql::Database& database, Time horizon) {
  return database.execute("delete from skerry_attempts where last_at < ?", to_ms(horizon));
}

Task<> HeldKeys::create_tables(sql::Database& database) {
  co_await change_schema_once(
      database, "skerry_held_events_1",
      "create table skerry_held_events (consumer {short_key} not null, topic {short_key} not null, "
      "lane {int64} not null, \"partition\" {int64} not null, \"offset\" {int64} not null, turn {int64} not null, "
      "\"key\" {blob} not null, record {blob}, "
      "primary key (consumer, topic, lane, \"partition\", \"offset\")) {strict};"
      "create index skerry_held_events_by_turn on skerry_held_events (consumer, topic, lane, turn);");
  if (database.engine() == sql::Engine::kMysql) {
    co_await change_schema_once(database, "skerry_held_keys_2", kMysqlHeldKeys);
    co_return;
  }
  if (database.engine() == sql::Engine::kPostgres) {
    // A record's key may be too long for a B-tree entry.
    co_await change_schema_once(
        database, "skerry_held_keys_2",
        "create table skerry_held_keys (consumer text not null, topic text not null, key bytea not null, "
        "partition bigint not null, \"offset\" bigint not null, "
        "digest bytea generated always as (sha256(key)) stored, "
        "primary key (consumer, topic, digest, partition, \"offset\"));"
        "create index skerry_held_keys_by_key on skerry_held_keys using hash (key);");
    co_return;
  }
  co_await change_schema_once(
      database, "skerry_held_keys_1",
      "create table skerry_held_keys (consumer text not null, topic text not null, key blob not null, "
      "partition integer not null, offset integer not null, "
      "primary key (consumer, topic, partition, offset)) strict, without rowid;"
      "create index skerry_held_keys_by_key on skerry_held_keys (consumer, topic, key);");
  // The key is part of the primary key because a re-created topic uses the same offsets again.
  co_await change_schema_once(
      database, "skerry_held_keys_2",
      "create table skerry_held_keys_copy as select * from skerry_held_keys;"
      "drop table skerry_held_keys;"
      "create table skerry_held_keys (consumer text not null, topic text not null, key blob not null, "
      "partition integer not null, offset integer not null, "
      "primary key (consumer, topic, key, partition, offset)) strict, without rowid;"
      "insert into skerry_held_keys select * from skerry_held_keys_copy;"
      "drop table skerry_held_keys_copy;");
}

Task<bool> HeldKeys::is_held(sql::Executor& executor, std::string topic, std::string key) const {
  const auto found = co_await executor.one<std::int64_t>(
      "select 1 from skerry_held_keys where consumer = ? and topic = ? and \"key\" = ? limit 1", group_,
      std::move(topic), sql::Blob{std::move(key)});
  co_return found.has_value();
}

Task<bool> HeldKeys::has_hold(sql::Executor& executor, std::string key, RecordPosition died) const {
  if (!check_topic(died.topic)) co_return false;
  const std::string query = fmt::format(
      "select 1 from skerry_held_keys h "
      "where consumer = ? and topic = ? and {} and \"partition\" = ? and \"offset\" = ?",
      hold_key_is(executor.engine(), "?"));
  const auto found =
      co_await executor.one<std::int64_t>(query, group_, died.topic, sql::Blob{key}, died.partition, died.offset);
  co_return found.has_value();
}

Task<bool> HeldKeys::has_turn(sql::Executor& executor, std::string key, RecordPosition died) const {
  const auto found = co_await executor.one<std::int64_t>(
      "select 1 from skerry_held_events "
      "where consumer = ? and topic = ? and lane = ? and \"partition\" = ? and \"offset\" = ?",
      group_, died.topic, key_hash(key), died.partition, died.offset);
  co_return found.has_value();
}

Task<bool> HeldKeys::has_earlier(sql::Executor& executor, std::string key, RecordPosition died) const {
  if (!co_await has_hold(executor, key, died)) co_return false;
  const bool numbered = co_await has_turn(executor, key, died);
  if (numbered) {
    const std::optional<TurnRow> first = co_await first_turn(executor, group_, died.topic, key);
    if (first && (first->partition != died.partition || first->offset != died.offset)) co_return true;
  }
  const std::string query = fmt::format(
      "select \"offset\" from skerry_held_keys h "
      "where consumer = ? and topic = ? and {} and \"partition\" = ? and \"offset\" < ? order by \"offset\" limit 1",
      hold_key_is(executor.engine(), "?"));
  const auto lowest =
      co_await executor.one<std::int64_t>(query, group_, died.topic, sql::Blob{key}, died.partition, died.offset);
  if (!lowest || !numbered) co_return lowest.has_value();
  died.offset = *lowest;
  const bool is_later = co_await has_turn(executor, key, died);
  co_return !is_later;
}

Task<std::optional<kafka::Record>> HeldKeys::first_copy(sql::Executor& executor, std::string topic,
                                                        std::string key) const {
  const std::optional<TurnRow> first = co_await first_turn(executor, group_, topic, key);
  if (!first || !first->record) co_return std::nullopt;
  RecordPosition died{std::move(topic), first->partition, first->offset};
  const bool blocked = co_await has_earlier(executor, std::move(key), std::move(died));
  if (blocked) co_return std::nullopt;
  co_return co_await load_record(first->record->bytes);
}

Task<> HeldKeys::hold(sql::Transaction& tx, std::string key, RecordPosition died,
                      std::optional<kafka::Record> copy) const {
  const std::int64_t lane = key_hash(key);
  std::optional<sql::Blob> record;
  if (copy) record = sql::Blob{store_record(*copy)};
  const std::int64_t added =
      co_await tx.execute(sql::upsert(tx,
                                      "insert into skerry_held_keys (consumer, topic, \"key\", \"partition\", "
                                      "\"offset\") values (?, ?, ?, ?, ?) on conflict do nothing"),
                          group_, died.topic, sql::Blob{key}, died.partition, died.offset);
  if (added == 0) {
    co_await tx.execute(
        "update skerry_held_events set record = ? "
        "where consumer = ? and topic = ? and lane = ? and \"partition\" = ? and \"offset\" = ?",
        std::move(record), group_, died.topic, lane, died.partition, died.offset);
    co_return;
  }
  const auto last = co_await tx.one<std::int64_t>(
      "select turn from skerry_held_events where consumer = ? and topic = ? and lane = ? order by turn desc limit 1",
      group_, died.topic, lane);
  const std::int64_t turn = last.value_or(0) + 1;
  co_await tx.execute(
      sql::upsert(tx,
                  "insert into skerry_held_events (consumer, topic, lane, \"partition\", \"offset\", turn, \"key\", "
                  "record) values (?, ?, ?, ?, ?, ?, ?, ?) "
                  "on conflict (consumer, topic, lane, \"partition\", \"offset\") "
                  "do update set turn = excluded.turn, record = excluded.record"),
      group_, died.topic, lane, died.partition, died.offset, turn, sql::Blob{key}, std::move(record));
  if (turn <= kMaxHeldCopies) co_return;
  co_await tx.execute(
      "update skerry_held_events set record = null where consumer = ? and topic = ? and lane = ? and turn = ?", group_,
      died.topic, lane, turn - kMaxHeldCopies);
}

Task<> HeldKeys::move(sql::Transaction& tx, std::string key, RecordPosition from, RecordPosition to) const {
  if (from == to || from.topic != to.topic) co_return;
  if (!co_await has_hold(tx, key, from)) co_return;
  co_await release(tx, key, to);
  co_await tx.execute(
      "update skerry_held_keys set \"partition\" = ?, \"offset\" = ? "
      "where consumer = ? and topic = ? and \"key\" = ? and \"partition\" = ? and \"offset\" = ?",
      to.partition, to.offset, group_, from.topic, sql::Blob{key}, from.partition, from.offset);
  co_await tx.execute(
      "update skerry_held_events set \"partition\" = ?, \"offset\" = ? "
      "where consumer = ? and topic = ? and lane = ? and \"partition\" = ? and \"offset\" = ?",
      to.partition, to.offset, group_, from.topic, key_hash(key), from.partition, from.offset);
}

// The topic comes from a header. An invalid name holds no key, and may have bytes that PostgreSQL rejects.
Task<> HeldKeys::release(sql::Transaction& tx, std::string key, RecordPosition died) const {
  if (!check_topic(died.topic)) co_return;
  co_await tx.execute(
      "delete from skerry_held_events "
      "where consumer = ? and topic = ? and lane = ? and \"partition\" = ? and \"offset\" = ?",
      group_, died.topic, key_hash(key), died.partition, died.offset);
  co_await tx.execute(
      "delete from skerry_held_keys "
      "where consumer = ? and topic = ? and \"key\" = ? and \"partition\" = ? and \"offset\" = ?",
      group_, std::move(died.topic), sql::Blob{std::move(key)}, died.partition, died.offset);
}

Task<> HeldKeys::release_all(sql::Transaction& tx, std::string topic, std::string key) const {
  if (!check_topic(topic)) co_return;
  co_await tx.execute("delete from skerry_held_events where consumer = ? and topic = ? and lane = ? and \"key\" = ?",
                      group_, topic, key_hash(key), sql::Blob{key});
  co_await tx.execute("delete from skerry_held_keys where consumer = ? and topic = ? and \"key\" = ?", group_,
                      std::move(topic), sql::Blob{std::move(key)});
}

Task<> HeldKeys::prune(sql::Database& database) {
  const std::string statement =
      fmt::format("delete {}from skerry_held_events as e where not {}",
                  database.engine() == sql::Engine::kMysql ? "e " : "", is_still_held(database.engine()));
  co_await database.execute(statement);
}

Task<std::set<HeldKeys::Hold>> HeldKeys::list(sql::Executor& executor, std::string topic) const {
  auto rows = co_await executor.query<HoldRow>(
      "select \"key\", \"partition\", \"offset\" from skerry_held_keys where consumer = ? and topic = ? "
      "order by \"offset\" limit ?",
      group_, topic, kMaxListedHolds);
  std::set<Hold> holds;
  for (HoldRow& row : rows) holds.emplace(std::move(row.key.bytes), RecordPosition{topic, row.partition, row.offset});
  co_return holds;
}

}  // namespace skerry::events::internal
