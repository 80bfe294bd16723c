// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/attempts.h"

#include <boost/describe/class.hpp>

#include <utility>

#include "skerry/events/bus/wall_clock.h"
#include "skerry/events/publish.h"
#include "skerry/sql/internal/portable_script.h"

namespace skerry::events::internal {
namespace {

struct HoldRow {
  sql::Blob key;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
};
BOOST_DESCRIBE_STRUCT(HoldRow, (), (key, partition, offset))

}  // namespace

Task<> Attempts::create_tables(sql::Database& database) {
  co_await database.fill_once("skerry_attempts_1", [](sql::Transaction& tx) -> Task<> {
    co_await sql::internal::portable_script(
        tx,
        "create table skerry_attempts (consumer text not null, topic text not null, partition {int64} not null, "
        "\"offset\" {int64} not null, attempts {int64} not null, last_at {int64} not null, "
        "primary key (consumer, topic, partition, \"offset\")) {clustered};");
  });
}

Task<std::uint32_t> Attempts::count(sql::Database& database, RecordPosition position) const {
  return database.transaction([this, position = std::move(position)](sql::Transaction& tx) -> Task<std::uint32_t> {
    const auto attempts = co_await tx.one<std::uint32_t>(
        "insert into skerry_attempts values (?, ?, ?, ?, 1, ?) on conflict (consumer, topic, partition, \"offset\") "
        "do update set attempts = skerry_attempts.attempts + 1, last_at = excluded.last_at returning attempts",
        group_, position.topic, position.partition, position.offset, now_ms());
    co_return attempts.value_or(1);
  });
}

Task<> Attempts::uncount(sql::Database& database, RecordPosition position) const {
  co_await database.execute(
      "update skerry_attempts set attempts = attempts - 1 "
      "where attempts > 0 and consumer = ? and topic = ? and partition = ? and \"offset\" = ?",
      group_, std::move(position.topic), position.partition, position.offset);
}

Task<> Attempts::forget(sql::Transaction& tx, RecordPosition position) const {
  co_await tx.execute(
      "delete from skerry_attempts where consumer = ? and topic = ? and partition = ? and \"offset\" = ?", group_,
      std::move(position.topic), position.partition, position.offset);
}

Task<std::int64_t> Attempts::prune(sql::Database& database, Time horizon) {
  return database.execute("delete from skerry_attempts where last_at < ?", to_ms(horizon));
}

Task<> HeldKeys::create_tables(sql::Database& database) {
  if (database.engine() == sql::Engine::kPostgres) {
    // A record's key may be too long for a B-tree entry.
    co_await database.fill_once("skerry_held_keys_2", [](sql::Transaction& tx) {
      return tx.script(
          "create table skerry_held_keys (consumer text not null, topic text not null, key bytea not null, "
          "partition bigint not null, \"offset\" bigint not null, "
          "digest bytea generated always as (sha256(key)) stored, "
          "primary key (consumer, topic, digest, partition, \"offset\"));"
          "create index skerry_held_keys_by_key on skerry_held_keys using hash (key);");
    });
    co_return;
  }
  co_await database.fill_once("skerry_held_keys_1", [](sql::Transaction& tx) -> Task<> {
    co_await tx.script(
        "create table skerry_held_keys (consumer text not null, topic text not null, key blob not null, "
        "partition integer not null, offset integer not null, "
        "primary key (consumer, topic, partition, offset)) strict, without rowid;"
        "create index skerry_held_keys_by_key on skerry_held_keys (consumer, topic, key);");
  });
  // The key is part of the primary key because a re-created topic uses the same offsets again.
  co_await database.fill_once("skerry_held_keys_2", [](sql::Transaction& tx) -> Task<> {
    co_await tx.script(
        "create table skerry_held_keys_copy as select * from skerry_held_keys;"
        "drop table skerry_held_keys;"
        "create table skerry_held_keys (consumer text not null, topic text not null, key blob not null, "
        "partition integer not null, offset integer not null, "
        "primary key (consumer, topic, key, partition, offset)) strict, without rowid;"
        "insert into skerry_held_keys select * from skerry_held_keys_copy;"
        "drop table skerry_held_keys_copy;");
  });
}

Task<bool> HeldKeys::is_held(sql::Executor& executor, std::string topic, std::string key) const {
  const auto found = co_await executor.one<std::int64_t>(
      "select 1 from skerry_held_keys where consumer = ? and topic = ? and key = ? limit 1", group_, std::move(topic),
      sql::Blob{std::move(key)});
  co_return found.has_value();
}

Task<> HeldKeys::hold(sql::Transaction& tx, std::string key, RecordPosition died) const {
  co_await tx.execute("insert into skerry_held_keys values (?, ?, ?, ?, ?) on conflict do nothing", group_,
                      std::move(died.topic), sql::Blob{std::move(key)}, died.partition, died.offset);
}

// The topic comes from a header. An invalid name holds no key, and may have bytes that PostgreSQL rejects.
Task<> HeldKeys::release(sql::Transaction& tx, std::string key, RecordPosition died) const {
  if (!check_topic(died.topic)) co_return;
  co_await tx.execute(
      "delete from skerry_held_keys where consumer = ? and topic = ? and key = ? and partition = ? and \"offset\" = ?",
      group_, std::move(died.topic), sql::Blob{std::move(key)}, died.partition, died.offset);
}

Task<> HeldKeys::release_all(sql::Transaction& tx, std::string topic, std::string key) const {
  if (!check_topic(topic)) co_return;
  co_await tx.execute("delete from skerry_held_keys where consumer = ? and topic = ? and key = ?", group_,
                      std::move(topic), sql::Blob{std::move(key)});
}

Task<std::set<HeldKeys::Hold>> HeldKeys::list(sql::Executor& executor, std::string topic) const {
  auto rows = co_await executor.query<HoldRow>(
      "select key, partition, \"offset\" from skerry_held_keys where consumer = ? and topic = ? order by \"offset\" "
      "limit ?",
      group_, topic, kMaxListedHolds);
  std::set<Hold> holds;
  for (HoldRow& row : rows) holds.emplace(std::move(row.key.bytes), RecordPosition{topic, row.partition, row.offset});
  co_return holds;
}

}  // namespace skerry::events::internal
