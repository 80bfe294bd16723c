// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/retry/retry_queue.h"

#include <boost/describe/class.hpp>

#include <algorithm>
#include <iterator>

#include "skerry/base/clock.h"
#include "skerry/events/bus/wall_clock.h"
#include "skerry/events/outbox/record_storage.h"
#include "skerry/events/replay/replay_format.h"
#include "skerry/sql/internal/database_clock.h"
#include "skerry/sql/internal/portable_script.h"

namespace skerry::events::internal {
namespace {

struct RetryRow {
  std::optional<std::int64_t> due_at;
  std::uint32_t attempts = 0;
  std::uint32_t waits = 0;
  std::optional<std::int64_t> unavailable_since;
  bool gap_given_up = false;
  sql::Blob record;
};
BOOST_DESCRIBE_STRUCT(RetryRow, (), (due_at, attempts, waits, unavailable_since, gap_given_up, record))

// FNV-1a, because a key may be too long for an index. Part of the stored format.
std::int64_t retry_lane(const kafka::Record& record) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char c : record.key ? "=" + *record.key : "@" + std::to_string(record.offset)) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  }
  return static_cast<std::int64_t>(hash);
}

Task<sql::StatementResult> run_statement(sql::Transaction& tx, sql::Statement statement) {
  std::vector<sql::Statement> statements;
  statements.push_back(std::move(statement));
  auto results = co_await tx.batch(std::move(statements));
  co_return std::move(results.front());
}

}  // namespace

// The timestamp tells the records of a re-created topic apart.
Task<> RetryQueue::create_tables(sql::Database& database) {
  co_await database.fill_once("skerry_retries_1", [](sql::Transaction& tx) {
    return sql::internal::portable_script(
        tx,
        "create table skerry_retries (consumer text not null, topic text not null, partition {int64} not null, "
        "lane {int64} not null, record_offset {int64} not null, record_time {int64} not null, due_at {int64}, "
        "attempts {int64} not null default 0, waits {int64} not null default 0, unavailable_since {int64}, "
        "gap_given_up {int64} not null, record {blob} not null, "
        "primary key (consumer, topic, partition, lane, record_offset, record_time)) {strict};"
        "create index skerry_retries_by_time on skerry_retries (consumer, topic, partition, due_at);");
  });
}

sql::TransactionOptions RetryQueue::lane_lock(const kafka::Record& record) const {
  return {.lock = fmt::format("skerry_retries {}", retry_lane(record))};
}

sql::Statement RetryQueue::for_row(std::string_view sql, std::vector<sql::Value> arguments,
                                   const kafka::Record& record) const {
  std::ranges::move(sql::values(group_, record.topic, record.partition.value_or(0), retry_lane(record), record.offset,
                                to_ms(record.timestamp)),
                    std::back_inserter(arguments));
  return {fmt::format("{} where consumer = ? and topic = ? and partition = ? and lane = ? and record_offset = ? and "
                      "record_time = ?",
                      sql),
          std::move(arguments)};
}

Task<std::optional<std::int64_t>> RetryQueue::first_offset(kafka::Record& record) const {
  return first_offset(database_, record);
}

Task<std::optional<std::int64_t>> RetryQueue::first_offset(sql::Executor& executor, kafka::Record& record) const {
  return executor.one<std::int64_t>(
      "select record_offset from skerry_retries where consumer = ? and topic = ? and partition = ? and lane = ? "
      "order by record_offset limit 1",
      group_, record.topic, record.partition.value_or(0), retry_lane(record));
}

Task<> RetryQueue::insert(sql::Transaction& tx, Delivery& delivery) const {
  const kafka::Record& record = delivery.record;
  sql::Blob stored{store_record(record)};
  co_await tx.execute(
      "insert into skerry_retries (consumer, topic, partition, lane, record_offset, record_time, gap_given_up, record) "
      "values (?, ?, ?, ?, ?, ?, ?, ?) on conflict do nothing",
      group_, record.topic, record.partition.value_or(0), retry_lane(record), record.offset, to_ms(record.timestamp),
      delivery.gap_given_up ? 1 : 0, std::move(stored));
}

Task<> RetryQueue::postpone(Delivery& delivery, std::chrono::nanoseconds delay) const {
  using std::chrono::milliseconds;
  co_await database_.transaction(lane_lock(delivery.record), [&](sql::Transaction& tx) -> Task<> {
    const std::int64_t now = co_await sql::internal::DatabaseClock::read(tx);
    std::optional<std::int64_t> since;
    if (delivery.unavailable_since) {
      since = now - std::chrono::floor<milliseconds>(steady_now() - *delivery.unavailable_since).count();
    }
    if (!delivery.queued) co_await insert(tx, delivery);
    const std::int64_t due_at = now + std::chrono::ceil<milliseconds>(delay).count();
    (void)co_await run_statement(
        tx, for_row("update skerry_retries set due_at = ?, attempts = ?, waits = ?, unavailable_since = ?",
                    sql::values(due_at, delivery.attempts, delivery.waits, since), delivery.record));
  });
}

Task<bool> RetryQueue::join(Delivery& delivery) const {
  return database_.transaction(lane_lock(delivery.record), [this, &delivery](sql::Transaction& tx) -> Task<bool> {
    const std::optional<std::int64_t> first = co_await first_offset(tx, delivery.record);
    if (!first || *first > delivery.record.offset) co_return false;
    co_await insert(tx, delivery);
    co_await pass_on_mark(tx, delivery.record);
    co_return true;
  });
}

// The queue may already hold a replayed event, even one that was handled just before a crash. That copy now stands in
// for the replayed one. It may equally be unhandled, so it takes no mark that presumes otherwise.
Task<> RetryQueue::pass_on_mark(sql::Transaction& tx, kafka::Record& record) const {
  const std::optional<ReplayMark> mark = mark_of(record);
  if (!mark || mark->past == ReplayMark::Past::kHandled) co_return;
  const sql::StatementResult found =
      co_await run_statement(tx, for_row("select record from skerry_retries", {}, record));
  const sql::Blob stored = co_await found.rows.front().as<sql::Blob>();
  kafka::Record queued = co_await load_record(stored.bytes);
  set_mark(queued, mark);
  std::vector<sql::Value> marked = sql::values(sql::Blob{store_record(queued)});
  (void)co_await run_statement(tx, for_row("update skerry_retries set record = ?", std::move(marked), record));
}

Task<bool> RetryQueue::resume(Delivery& delivery) const {
  return database_.transaction(lane_lock(delivery.record), [this, &delivery](sql::Transaction& tx) -> Task<bool> {
    const sql::StatementResult found = co_await run_statement(
        tx, for_row("select due_at, attempts, waits, unavailable_since, gap_given_up = 1 as gap_given_up, record "
                    "from skerry_retries",
                    {}, delivery.record));
    if (found.rows.empty()) co_return false;
    const RetryRow row = co_await found.rows.front().as<RetryRow>();
    const std::int64_t now = co_await sql::internal::DatabaseClock::read(tx);
    if (!row.due_at || *row.due_at > now) co_return false;
    const std::optional<std::int64_t> first = co_await first_offset(tx, delivery.record);
    if (first != delivery.record.offset) {
      // A redrive or a replay has put an earlier event ahead of this one.
      (void)co_await run_statement(tx, for_row("update skerry_retries set due_at = null", {}, delivery.record));
      co_return false;
    }
    delivery.record = co_await load_record(row.record.bytes);
    delivery.attempts = row.attempts;
    delivery.waits = row.waits;
    delivery.gap_given_up = row.gap_given_up;
    if (row.unavailable_since) {
      delivery.unavailable_since = steady_now() - std::chrono::milliseconds(now - *row.unavailable_since);
    }
    co_return true;
  });
}

Task<std::optional<kafka::Record>> RetryQueue::remove(kafka::Record& record) const {
  using Next = std::optional<kafka::Record>;
  return database_.transaction(lane_lock(record), [this, &record](sql::Transaction& tx) -> Task<Next> {
    (void)co_await run_statement(tx, for_row("delete from skerry_retries", {}, record));
    const auto stored = co_await tx.one<sql::Blob>(
        "select record from skerry_retries where consumer = ? and topic = ? and partition = ? and lane = ? "
        "order by record_offset, record_time limit 1",
        group_, record.topic, record.partition.value_or(0), retry_lane(record));
    if (!stored) co_return std::nullopt;
    kafka::Record next = co_await load_record(stored->bytes);
    (void)co_await run_statement(tx, for_row("update skerry_retries set due_at = coalesce(due_at, 0)", {}, next));
    co_return next;
  });
}

Task<std::vector<kafka::Record>> RetryQueue::due(kafka::TopicPartition partition) const {
  const std::int64_t now = co_await sql::internal::DatabaseClock::read(database_);
  const auto rows = co_await database_.query<sql::Blob>(
      "select record from skerry_retries where consumer = ? and topic = ? and partition = ? and due_at <= ? "
      "order by due_at limit ?",
      group_, std::move(partition.topic), partition.partition, now, kMaxDueRetries);
  std::vector<kafka::Record> records;
  for (const sql::Blob& row : rows) records.push_back(co_await load_record(row.bytes));
  co_return records;
}

Task<std::int64_t> RetryQueue::count(kafka::TopicPartition partition) const {
  const auto events = co_await database_.one<std::int64_t>(
      "select count(*) from skerry_retries where consumer = ? and topic = ? and partition = ?", group_,
      std::move(partition.topic), partition.partition);
  co_return events.value_or(0);
}

Task<bool> RetryQueue::has_events(std::string topic) const {
  const auto found = co_await database_.one<std::int64_t>(
      "select 1 from skerry_retries where consumer = ? and topic = ? limit 1", group_, std::move(topic));
  co_return found.has_value();
}

}  // namespace skerry::events::internal
