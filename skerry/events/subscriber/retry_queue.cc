// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/retry_queue.h"

#include <boost/describe/class.hpp>

#include <algorithm>
#include <limits>

#include "skerry/base/clock.h"
#include "skerry/base/internal/clock_jumps.h"
#include "skerry/durable/internal/rows.h"
#include "skerry/events/replay/replay_format.h"
#include "skerry/events/storage/record_storage.h"
#include "skerry/events/storage/tables.h"
#include "skerry/events/storage/wall_clock.h"
#include "skerry/sql/internal/database_clock.h"
#include "skerry/sql/upsert.h"

namespace skerry::events::internal {
namespace {

// How often an event checks whether those of its key in another partition are done.
constexpr std::int64_t kOtherPartitionPollMs = 2'000;

struct RetryRow {
  std::int64_t era = 0;
  std::optional<std::int64_t> due_at;
  std::uint32_t attempts = 0;
  std::uint32_t waits = 0;
  std::optional<std::int64_t> unavailable_since;
  bool gap_given_up = false;
  sql::Blob record;
};
BOOST_DESCRIBE_STRUCT(RetryRow, (), (era, due_at, attempts, waits, unavailable_since, gap_given_up, record))

RetryPlace place_in(const kafka::Record& record, std::int64_t era = 0) {
  return {era, record.offset, to_ms(record.timestamp), record.partition.value_or(0)};
}

// Such a delivery is not at the head of its partition's log, so a lower offset says nothing about the topic.
bool goes_back_in_log(const Delivery& delivery) {
  return delivery.parked || mark_of(delivery.record) || delivery.record.header("dlq_redrive") != nullptr;
}

}  // namespace

// Part of the stored format.
std::int64_t retry_lane(const kafka::Record& record) {
  return key_hash(record.key ? "=" + *record.key : "@" + std::to_string(record.offset));
}

sql::TransactionOptions retry_lane_lock(std::int64_t lane) { return {.lock = fmt::format("skerry_retries {}", lane)}; }

// The timestamp tells the records of a re-created topic apart.
Task<> RetryQueue::create_tables(sql::Database& database) {
  co_await change_schema_once(
      database, "skerry_retries_1",
      "create table skerry_retries (consumer {short_key} not null, topic {short_key} not null, "
      "\"partition\" {int64} not null, lane {int64} not null, record_offset {int64} not null, "
      "record_time {int64} not null, due_at {int64}, attempts {int64} not null default 0, "
      "waits {int64} not null default 0, unavailable_since {int64}, gap_given_up {int64} not null, "
      "record {blob} not null, primary key (consumer, topic, \"partition\", lane, record_offset, "
      "record_time)) {strict};"
      "create index skerry_retries_by_time on skerry_retries (consumer, topic, \"partition\", due_at);");
  co_await change_schema_once(database, "skerry_retries_2",
                              "alter table skerry_retries add column era {int64} not null default 0;"
                              "create index skerry_retries_in_order on skerry_retries (consumer, topic, "
                              "lane, era, record_offset, record_time, \"partition\");");
}

sql::TransactionOptions RetryQueue::lane_lock(const kafka::Record& record) const {
  return retry_lane_lock(retry_lane(record));
}

template <class... Values>
sql::Query RetryQueue::for_row(const kafka::Record& record, RetryPlace place, std::string_view sql,
                               Values... values) const {
  const std::string text = fmt::format(
      "{} where consumer = ? and topic = ? and \"partition\" = ? and lane = ? and record_offset = ? "
      "and record_time = ?",
      sql);
  return sql::Query(text, std::move(values)..., group_, record.topic, place.partition, retry_lane(record),
                    place.record_offset, place.record_time);
}

// Records without a key share a lane only by chance, with those of the same offset in other partitions.
Task<std::optional<RetryPlace>> RetryQueue::end_of_lane(sql::Executor& executor, kafka::Record& record, End end) const {
  const bool everywhere = record.key && (end == End::kFirst || end == End::kLast);
  const bool first = end == End::kFirst || end == End::kFirstInPartition;
  // The sum keeps the planner with the index that has this order.
  const std::string query = fmt::format(
      "select era, record_offset, record_time, \"partition\" from skerry_retries "
      "where consumer = ? and topic = ? and lane = ? and \"partition\" + 0 between ? and ? "
      "order by era {0}, record_offset {0}, record_time {0}, \"partition\" {0} limit 1",
      first ? "asc" : "desc");
  const std::int32_t partition = record.partition.value_or(0);
  const std::int32_t last_partition = everywhere ? std::numeric_limits<std::int32_t>::max() : partition;
  co_return co_await executor.one<RetryPlace>(query, group_, record.topic, retry_lane(record),
                                              everywhere ? 0 : partition, last_partition);
}

Task<bool> RetryQueue::has_lane(kafka::Record& record) const {
  const std::optional<RetryPlace> first = co_await end_of_lane(database_, record, End::kFirst);
  co_return first.has_value();
}

// Offsets decide within a partition's log. Between logs, only timestamps can tell.
Task<RetryPlace> RetryQueue::place_of(sql::Transaction& tx, Delivery& delivery) const {
  kafka::Record& record = delivery.record;
  RetryPlace place = place_in(record);
  const std::optional<RetryPlace> last = co_await end_of_lane(tx, record, End::kLast);
  if (!last) co_return place;
  const auto era = co_await tx.one<std::int64_t>(for_row(record, place, "select era from skerry_retries"));
  if (era) {
    place.era = *era;
    co_return place;
  }
  std::optional<RetryPlace> neighbour = last;
  if (last->partition != place.partition) neighbour = co_await end_of_lane(tx, record, End::kLastInPartition);
  place.era = last->era + 1;
  if (!neighbour) {
    const RetryPlace first = (co_await end_of_lane(tx, record, End::kFirst)).value_or(*last);
    if (place.record_time < first.record_time) place.era = first.era - 1;
  } else if (place.record_offset <= neighbour->record_offset) {
    const bool is_new_log = place.record_time > neighbour->record_time && !goes_back_in_log(delivery);
    if (!is_new_log) place.era = neighbour->era;
  } else if (neighbour == last || place.record_time <= last->record_time) {
    place.era = neighbour->era;
  }
  co_return place;
}

Task<bool> RetryQueue::goes_first(sql::Transaction& tx, kafka::Record& record, RetryPlace place) const {
  const std::optional<RetryPlace> first = co_await end_of_lane(tx, record, End::kFirst);
  co_return !first || place < *first;
}

Task<bool> RetryQueue::goes_first(Delivery& delivery) const {
  return database_.transaction(lane_lock(delivery.record), [this, &delivery](sql::Transaction& tx) -> Task<bool> {
    const RetryPlace place = co_await place_of(tx, delivery);
    co_return co_await goes_first(tx, delivery.record, place);
  });
}

// Gives the first event of the record's lane and partition a due time, unless it has one.
Task<> RetryQueue::wake_partition(sql::Transaction& tx, kafka::Record& record) const {
  const std::optional<RetryPlace> first = co_await end_of_lane(tx, record, End::kFirstInPartition);
  if (!first) co_return;
  co_await tx.execute(for_row(record, *first, "update skerry_retries set due_at = 0").append("and due_at is null"));
}

Task<> RetryQueue::insert(sql::Transaction& tx, Delivery& delivery, std::int64_t era) const {
  const kafka::Record& record = delivery.record;
  sql::Blob stored{store_record(record)};
  co_await tx.execute(
      sql::upsert(tx,
                  "insert into skerry_retries (consumer, topic, \"partition\", lane, record_offset, record_time, "
                  "era, gap_given_up, record) values (?, ?, ?, ?, ?, ?, ?, ?, ?) on conflict do nothing"),
      group_, record.topic, record.partition.value_or(0), retry_lane(record), record.offset, to_ms(record.timestamp),
      era, delivery.gap_given_up ? 1 : 0, std::move(stored));
}

Task<> RetryQueue::postpone(Delivery& delivery, std::chrono::nanoseconds delay) const {
  using std::chrono::milliseconds;
  co_await database_.transaction(lane_lock(delivery.record), [&](sql::Transaction& tx) -> Task<> {
    const std::int64_t now = co_await sql::internal::DatabaseClock::read(tx);
    std::optional<std::int64_t> since;
    if (delivery.unavailable_since) {
      since = now - std::chrono::floor<milliseconds>(steady_now() - *delivery.unavailable_since).count();
    }
    if (!delivery.queued) {
      const RetryPlace place = co_await place_of(tx, delivery);
      co_await insert(tx, delivery, place.era);
    }
    const std::int64_t due_at = now + std::chrono::ceil<milliseconds>(delay).count();
    co_await tx.execute(for_row(delivery.record, place_in(delivery.record),
                                "update skerry_retries set due_at = ?, attempts = ?, waits = ?, unavailable_since = ?",
                                due_at, delivery.attempts, delivery.waits, since));
  });
}

Task<bool> RetryQueue::join(Delivery& delivery) const {
  return database_.transaction(lane_lock(delivery.record), [this, &delivery](sql::Transaction& tx) -> Task<bool> {
    const RetryPlace place = co_await place_of(tx, delivery);
    if (co_await goes_first(tx, delivery.record, place)) co_return false;
    co_await insert(tx, delivery, place.era);
    co_await wake_partition(tx, delivery.record);
    co_await pass_on_mark(tx, delivery.record);
    co_return true;
  });
}

// The queue may already hold a replayed event, even one that was handled just before a crash. That copy now stands in
// for the replayed one. It may equally be unhandled, so it takes no mark that presumes otherwise.
Task<> RetryQueue::pass_on_mark(sql::Transaction& tx, kafka::Record& record) const {
  const std::optional<ReplayMark> mark = mark_of(record);
  if (!mark || mark->past == ReplayMark::Past::kHandled) co_return;
  const RetryPlace place = place_in(record);
  const auto stored = co_await tx.exactly_one<sql::Blob>(for_row(record, place, "select record from skerry_retries"));
  kafka::Record queued = co_await load_record(stored.bytes);
  set_mark(queued, mark);
  co_await tx.execute(for_row(record, place, "update skerry_retries set record = ?", sql::Blob{store_record(queued)}));
}

Task<bool> RetryQueue::resume(Delivery& delivery) const {
  return database_.transaction(lane_lock(delivery.record), [this, &delivery](sql::Transaction& tx) -> Task<bool> {
    const auto row = co_await tx.one<RetryRow>(
        for_row(delivery.record, place_in(delivery.record),
                "select era, due_at, attempts, waits, unavailable_since, gap_given_up = 1 as gap_given_up, record "
                "from skerry_retries"));
    if (!row) co_return false;
    const std::int64_t now = co_await sql::internal::DatabaseClock::read(tx);
    if (!row->due_at || *row->due_at > now) co_return false;
    const RetryPlace place = place_in(delivery.record, row->era);
    const std::optional<RetryPlace> first = co_await end_of_lane(tx, delivery.record, End::kFirst);
    if (first != place) {
      // A redrive or a replay has put an earlier event ahead of this one, or the key has moved here.
      const std::optional<RetryPlace> first_here = co_await end_of_lane(tx, delivery.record, End::kFirstInPartition);
      const auto due_at = first_here == place ? std::optional(now + kOtherPartitionPollMs) : std::nullopt;
      co_await tx.execute(for_row(delivery.record, place, "update skerry_retries set due_at = ?", due_at));
      co_await wake_partition(tx, delivery.record);
      co_return false;
    }
    delivery.record = co_await load_record(row->record.bytes);
    delivery.attempts = row->attempts;
    delivery.waits = row->waits;
    delivery.gap_given_up = row->gap_given_up;
    if (row->unavailable_since) {
      delivery.unavailable_since = steady_now() - std::chrono::milliseconds(now - *row->unavailable_since);
    }
    co_return true;
  });
}

Task<std::optional<kafka::Record>> RetryQueue::remove(kafka::Record& record) const {
  using Next = std::optional<kafka::Record>;
  return database_.transaction(lane_lock(record), [this, &record](sql::Transaction& tx) -> Task<Next> {
    co_await tx.execute(for_row(record, place_in(record), "delete from skerry_retries"));
    const std::optional<RetryPlace> first = co_await end_of_lane(tx, record, End::kFirst);
    if (!first) co_return std::nullopt;
    if (first->partition != record.partition.value_or(0)) co_await wake_partition(tx, record);
    // An event that has failed keeps its delay.
    sql::Query query = for_row(
        record, *first,
        "update skerry_retries set due_at = case when attempts + waits = 0 then 0 else coalesce(due_at, 0) end");
    if (tx.engine() == sql::Engine::kMysql) {
      co_await tx.execute(std::move(query));
      query = for_row(record, *first, "select record from skerry_retries");
    } else {
      query.append("returning record");
    }
    const auto stored = co_await tx.one<sql::Blob>(std::move(query));
    if (!stored) co_return std::nullopt;
    co_return load_or_report(stored->bytes, "skerry_retries");
  });
}

std::chrono::milliseconds longest_queued_delay(std::chrono::milliseconds max_backoff) {
  return std::clamp<std::chrono::milliseconds>(max_backoff, std::chrono::minutes(5), std::chrono::years(100));
}

Task<> RetryQueue::recall(kafka::TopicPartition partition, std::chrono::milliseconds longest_delay) const {
  const std::int64_t now = co_await sql::internal::DatabaseClock::read(database_);
  const std::int64_t latest = now + (longest_delay + skerry::internal::kMinClockJump).count();
  const std::string beyond = "where consumer = ? and topic = ? and \"partition\" = ? and due_at > ?";
  const auto found = co_await database_.one<std::int64_t>("select 1 from skerry_retries " + beyond + " limit 1", group_,
                                                          partition.topic, partition.partition, latest);
  if (!found) co_return;
  sql::Statement update{"update skerry_retries set due_at = 0 " + beyond,
                        sql::values(group_, partition.topic, partition.partition, latest)};
  co_await durable::run_apart(database_, std::move(update));
}

Task<std::vector<kafka::Record>> RetryQueue::due(kafka::TopicPartition partition) const {
  const std::int64_t now = co_await sql::internal::DatabaseClock::read(database_);
  const auto rows = co_await database_.query<sql::Blob>(
      "select record from skerry_retries where consumer = ? and topic = ? and \"partition\" = ? and due_at <= ? "
      "order by due_at limit ?",
      group_, std::move(partition.topic), partition.partition, now, kMaxDueRetries);
  std::vector<kafka::Record> records;
  for (const sql::Blob& row : rows) {
    if (auto record = load_or_report(row.bytes, "skerry_retries")) records.push_back(*std::move(record));
  }
  co_return records;
}

Task<std::int64_t> RetryQueue::count(kafka::TopicPartition partition) const {
  const auto events = co_await database_.one<std::int64_t>(
      "select count(*) from skerry_retries where consumer = ? and topic = ? and \"partition\" = ?", group_,
      std::move(partition.topic), partition.partition);
  co_return events.value_or(0);
}

Task<bool> RetryQueue::has_events(std::string topic) const {
  const auto found = co_await database_.one<std::int64_t>(
      "select 1 from skerry_retries where consumer = ? and topic = ? limit 1", group_, std::move(topic));
  co_return found.has_value();
}

Task<std::optional<std::int32_t>> RetryQueue::last_partition(std::string topic) const {
  return database_.one<std::int32_t>(
      "select \"partition\" from skerry_retries where consumer = ? and topic = ? order by \"partition\" desc limit 1",
      group_, std::move(topic));
}

Task<> RetryQueue::fold_partitions(std::string topic, std::int32_t partitions) const {
  for (;;) {
    const auto rows = co_await database_.query<sql::Blob>(
        "select record from skerry_retries where consumer = ? and topic = ? and \"partition\" >= ? "
        "order by era, record_offset limit ?",
        group_, topic, partitions, kMaxDueRetries);
    if (rows.empty()) co_return;
    for (const sql::Blob& row : rows) {
      const kafka::Record record = co_await load_record(row.bytes);
      kafka::Record moved = record;
      moved.partition = record.partition.value_or(0) % partitions;
      co_await database_.transaction(lane_lock(record), [&](sql::Transaction& tx) -> Task<> {
        co_await tx.execute(for_row(record, place_in(record), "update skerry_retries set \"partition\" = ?, record = ?",
                                    *moved.partition, sql::Blob{store_record(moved)}));
      });
    }
  }
}

}  // namespace skerry::events::internal
