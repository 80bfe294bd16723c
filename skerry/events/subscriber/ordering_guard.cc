// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/ordering_guard.h"

#include <boost/describe/class.hpp>

#include <utility>

#include "skerry/base/internal/clock_jumps.h"
#include "skerry/durable/internal/rows.h"
#include "skerry/events/storage/record_storage.h"
#include "skerry/events/storage/tables.h"
#include "skerry/events/storage/wall_clock.h"
#include "skerry/sql/internal/database_clock.h"
#include "skerry/sql/internal/portable_script.h"
#include "skerry/sql/upsert.h"

namespace skerry::events::internal {
namespace {

struct PositionRow {
  std::int64_t sequence = 0;
  std::optional<std::int64_t> time;
};
BOOST_DESCRIBE_STRUCT(PositionRow, (), (sequence, time))

struct ReleaseRow {
  sql::Blob record;
  bool has_subject = false;
  bool early = false;
};
BOOST_DESCRIBE_STRUCT(ReleaseRow, (), (record, has_subject, early))

AggregatePosition position_in(const std::optional<PositionRow>& row) {
  AggregatePosition position;
  if (!row) return position;
  position.sequence = row->sequence;
  if (row->time) position.time = Time(std::chrono::nanoseconds(*row->time));
  return position;
}

}  // namespace

Task<> OrderingGuard::create_tables(sql::Database& database) {
  co_await change_schema_once(
      database, "skerry_ordering_1",
      "create table skerry_ordering (consumer {short_key} not null, topic {short_key} not null, "
      "source {key} not null, subject {key} not null, sequence {int64} not null, time {int64}, "
      "primary key (consumer, topic, source, subject)) {clustered};"
      "create table skerry_parked (consumer {short_key} not null, topic {short_key} not null, "
      "source {key} not null, subject {key} not null, sequence {int64} not null, \"partition\" {int64} not null, "
      "parked_at {int64} not null, record {blob} not null, "
      "primary key (consumer, topic, source, subject, sequence)) {strict};"
      "create index skerry_parked_by_partition on skerry_parked (consumer, topic, \"partition\");");
  co_await database.fill_once("skerry_ordering_2", [](sql::Transaction& tx) -> Task<> {
    co_await sql::internal::portable_script(
        tx,
        "alter table skerry_ordering add column changed_at {int64} not null default 0;"
        "create index skerry_ordering_by_age on skerry_ordering (changed_at);");
    // The age of existing rows is unknown.
    co_await tx.execute("update skerry_ordering set changed_at = ?", now_ms());
  });
  co_await change_schema_once(
      database, "skerry_key_leases_1",
      "create table skerry_key_leases (consumer {short_key} not null, topic {short_key} not null, "
      "lane {int64} not null, \"partition\" {int64} not null, leased_until {int64} not null, "
      "primary key (consumer, topic, lane)) {strict};");
}

// A lease that ends far beyond its duration was taken before the clock went back.
Task<bool> OrderingGuard::lease_key(sql::Database& database, kafka::TopicPartition holder, std::string key,
                                    std::chrono::milliseconds duration) const {
  const std::int64_t now = co_await sql::internal::DatabaseClock::read(database);
  durable::RowClaim lease{
      .table = "skerry_key_leases",
      .key = {"consumer", "topic", "lane"},
      .columns = {"\"partition\"", "leased_until"},
      .values = sql::values(group_, holder.topic, key_hash(key), holder.partition, now + duration.count(),
                            holder.partition, now, now + 2 * duration.count()),
      .condition = "known.partition = ? or known.leased_until <= ? or known.leased_until > ?"};
  co_return co_await durable::claim_row(database, std::move(lease));
}

Task<> OrderingGuard::end_lease(sql::Database& database, kafka::TopicPartition holder, std::string key) const {
  co_await durable::run_apart(
      database, {"delete from skerry_key_leases where consumer = ? and topic = ? and lane = ? and \"partition\" = ?",
                 sql::values(group_, holder.topic, key_hash(key), holder.partition)});
}

Task<AggregatePosition> OrderingGuard::position(sql::Executor& executor, AggregateKey aggregate) const {
  const auto row = co_await executor.one<PositionRow>(
      "select sequence, time from skerry_ordering where consumer = ? and topic = ? and source = ? and subject = ?",
      group_, std::move(aggregate.topic), std::move(aggregate.source), std::move(aggregate.subject));
  co_return position_in(row);
}

// Unlike a select, an upsert also locks an aggregate that has no row yet, and takes no predicate lock, which would make
// the serializable transactions of unrelated aggregates abort each other.
Task<AggregatePosition> OrderingGuard::lock_position(sql::Transaction& tx, AggregateKey aggregate) const {
  if (tx.engine() == sql::Engine::kSqlite) co_return co_await position(tx, std::move(aggregate));
  if (tx.engine() == sql::Engine::kMysql) {
    co_await tx.execute(
        "insert into skerry_ordering values (?, ?, ?, ?, 0, null, ?) on duplicate key update time = time", group_,
        aggregate.topic, aggregate.source, aggregate.subject, now_ms());
    co_return co_await position(tx, std::move(aggregate));
  }
  const auto row = co_await tx.one<PositionRow>(
      "insert into skerry_ordering as o values (?, ?, ?, ?, 0, null, ?) on conflict (consumer, topic, source, subject) "
      "do update set sequence = o.sequence returning sequence, time",
      group_, std::move(aggregate.topic), std::move(aggregate.source), std::move(aggregate.subject), now_ms());
  co_return position_in(row);
}

Task<> OrderingGuard::set_position(sql::Transaction& tx, AggregateKey aggregate, AggregatePosition position) const {
  std::optional<std::int64_t> time;
  if (position.time) time = position.time->time_since_epoch().count();
  co_await tx.execute(
      sql::upsert(
          tx,
          "insert into skerry_ordering values (?, ?, ?, ?, ?, ?, ?) on conflict (consumer, topic, source, subject) "
          "do update set sequence = excluded.sequence, time = excluded.time, changed_at = excluded.changed_at"),
      group_, std::move(aggregate.topic), std::move(aggregate.source), std::move(aggregate.subject), position.sequence,
      time, now_ms());
}

Task<bool> OrderingGuard::park(sql::Transaction& tx, AggregateKey aggregate, std::int64_t sequence,
                               kafka::Record record) const {
  const std::int64_t now = co_await sql::internal::DatabaseClock::read(tx);
  const auto inserted =
      co_await tx.execute(sql::upsert(tx,
                                      "insert into skerry_parked values (?, ?, ?, ?, ?, ?, ?, ?) "
                                      "on conflict (consumer, topic, source, subject, sequence) do nothing"),
                          group_, std::move(aggregate.topic), std::move(aggregate.source), std::move(aggregate.subject),
                          sequence, record.partition.value_or(0), now, sql::Blob{store_record(record)});
  co_return inserted == 1;
}

Task<> OrderingGuard::unpark(sql::Transaction& tx, AggregateKey aggregate, std::int64_t sequence) const {
  co_await tx.execute(
      "delete from skerry_parked where consumer = ? and topic = ? and source = ? and subject = ? and sequence = ?",
      group_, std::move(aggregate.topic), std::move(aggregate.source), std::move(aggregate.subject), sequence);
}

Task<std::optional<kafka::Record>> OrderingGuard::parked(sql::Executor& executor, AggregateKey aggregate,
                                                         std::int64_t sequence) const {
  const auto stored = co_await executor.one<sql::Blob>(
      "select record from skerry_parked where consumer = ? and topic = ? and source = ? and subject = ? and "
      "sequence = ?",
      group_, std::move(aggregate.topic), std::move(aggregate.source), std::move(aggregate.subject), sequence);
  if (!stored) co_return std::nullopt;
  co_return load_or_report(stored->bytes, "skerry_parked");
}

Task<std::vector<Release>> OrderingGuard::releases(sql::Executor& executor, kafka::TopicPartition partition,
                                                   SubscribeOptions options) const {
  const std::int64_t now = co_await sql::internal::DatabaseClock::read(executor);
  const std::int64_t horizon = now - options.park_limit.count();
  // After the clock has gone back, an event may have been parked further ahead than it may wait.
  const std::int64_t latest = now + std::chrono::milliseconds(skerry::internal::kMinClockJump).count();
  const auto limit = static_cast<std::int64_t>(options.max_parked);
  const std::string topic = partition.topic;
  const auto rows = co_await executor.query<ReleaseRow>(
      "select first.record, first.subject <> '' as has_subject, "
      "waiting.sequence > waiting.position + 1 as early from ("
      "  select p.source, p.subject, min(p.sequence) as sequence, min(p.parked_at) as since, count(*) as events,"
      "         coalesce(max(o.sequence), 0) as position"
      "  from skerry_parked p left join skerry_ordering o using (consumer, topic, source, subject)"
      "  where p.consumer = ? and p.topic = ? and p.partition = ? group by p.source, p.subject) as waiting "
      "join skerry_parked first on first.consumer = ? and first.topic = ? and first.source = waiting.source "
      "  and first.subject = waiting.subject and first.sequence = waiting.sequence "
      "where waiting.sequence <= waiting.position + 1 or waiting.since <= ? or waiting.since - ? > ? "
      "or waiting.events > ? limit ?",
      group_, topic, partition.partition, group_, topic, horizon, latest, options.park_limit.count(), limit,
      kMaxReleasesPerSweep);
  std::vector<Release> releases;
  for (const ReleaseRow& row : rows) {
    std::optional<kafka::Record> record = load_or_report(row.record.bytes, "skerry_parked");
    if (!record) continue;
    // An older version parked it without regard to its key, so the key's own position does not know that it is due.
    const bool shared = !row.has_subject && !record->key.value_or("").empty();
    releases.push_back({.record = *std::move(record), .gap_given_up = row.early || shared});
  }
  co_return releases;
}

Task<std::int64_t> OrderingGuard::prune(sql::Database& database, Time horizon) {
  constexpr durable::OldRows kSettled{
      .table = "skerry_ordering",
      .key = "consumer, topic, source, subject",
      .time = "changed_at",
      .condition =
          "not exists (select 1 from skerry_parked p where p.consumer = skerry_ordering.consumer and p.topic = "
          "skerry_ordering.topic and p.source = skerry_ordering.source and p.subject = skerry_ordering.subject)"};
  return durable::delete_oldest(database, kSettled, to_ms(horizon), kMaxPrunedAggregates);
}

Task<std::int64_t> OrderingGuard::count(sql::Executor& executor, kafka::TopicPartition partition) const {
  const auto events = co_await executor.one<std::int64_t>(
      "select count(*) from skerry_parked where consumer = ? and topic = ? and \"partition\" = ?", group_,
      std::move(partition.topic), partition.partition);
  co_return events.value_or(0);
}

}  // namespace skerry::events::internal
