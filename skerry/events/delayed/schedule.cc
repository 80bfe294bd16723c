// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/delayed/schedule.h"

#include <boost/describe/class.hpp>

#include <algorithm>
#include <tuple>
#include <utility>

#include "skerry/base/clock.h"
#include "skerry/base/internal/clock_shift.h"
#include "skerry/events/storage/record_storage.h"
#include "skerry/events/storage/tables.h"
#include "skerry/sql/upsert.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

constexpr BackoffPolicy kScheduleBackoff{.first = std::chrono::milliseconds(500),
                                         .max = std::chrono::milliseconds(500)};
constexpr std::chrono::milliseconds kUnreadableEventDelay = std::chrono::hours(1);

struct ScheduledRow {
  std::int64_t due_at = 0;
  std::int64_t position = 0;
  std::string name;
  std::string topic;
  sql::Blob record;
};
BOOST_DESCRIBE_STRUCT(ScheduledRow, (), (due_at, position, name, topic, record))

Result<OutgoingEvent> event_of_row(const ScheduledRow& row) {
  Result<kafka::Record> record = load_record(row.record.bytes);
  if (!record) return fail(std::move(record));
  Result<CloudEvent> event = decode_event(record->headers, std::move(record->value).value_or(""));
  if (!event) return fail(std::move(event));
  return OutgoingEvent{.topic = std::move(record->topic), .key = record->key.value_or(""), .event = *std::move(event)};
}

Task<> put_back(sql::Transaction& tx, ScheduledRow row, Error cause, std::int64_t now) {
  log::error("cannot read a scheduled event; retrying in an hour. To drop it, use `skerry ctl scheduled discard`",
             {{"name", row.name}, {"topic", row.topic}, {"error", cause.to_string()}});
  co_await tx.execute("insert into skerry_scheduled (name, topic, due_at, record) values (?, ?, ?, ?)",
                      std::move(row.name), std::move(row.topic), now + kUnreadableEventDelay.count(),
                      std::move(row.record));
}

Task<std::vector<ScheduledRow>> take_due_rows(sql::Transaction& tx, std::int64_t now) {
  if (tx.engine() != sql::Engine::kMysql) {
    // The outer condition is checked again if a concurrent transaction has rescheduled the event.
    co_return co_await tx.query<ScheduledRow>(
        "delete from skerry_scheduled where due_at <= ? and position in (select position from skerry_scheduled "
        "where due_at <= ? order by due_at, position limit ?) returning due_at, position, name, topic, record",
        now, now, kMaxReleasedEvents);
  }
  // Locking a range would wait for any open transaction that has scheduled the event after it.
  const auto due = co_await tx.query<std::int64_t>(
      "select position from skerry_scheduled where due_at <= ? order by due_at, position limit ?", now,
      kMaxReleasedEvents);
  std::vector<sql::Statement> locks;
  for (const std::int64_t position : due) {
    locks.push_back(
        {"select due_at, position, cast(name as char) as name, topic, record from skerry_scheduled where position = ? "
         "and due_at <= ? for update",
         sql::values(position, now)});
  }
  const std::vector<sql::StatementResult> locked = co_await tx.batch(std::move(locks));
  std::vector<ScheduledRow> rows;
  for (const sql::StatementResult& one : locked) {
    if (!one.rows.empty()) rows.push_back(co_await one.rows.front().as<ScheduledRow>());
  }
  std::vector<std::vector<sql::Value>> positions;
  for (const ScheduledRow& row : rows) positions.push_back(sql::values(row.position));
  co_await tx.execute_each("delete from skerry_scheduled where position = ?", std::move(positions));
  co_return rows;
}

Task<> release_batch(sql::Transaction& tx, std::int64_t now, Schedule::Release& release) {
  std::vector<ScheduledRow> rows = co_await take_due_rows(tx, now);
  std::ranges::sort(rows, {}, [](const ScheduledRow& row) { return std::tuple(row.due_at, row.position); });
  for (const ScheduledRow& row : rows) {
    Result<OutgoingEvent> due = event_of_row(row);
    if (due) {
      co_await release(tx, *std::move(due));
    } else {
      co_await put_back(tx, row, due.error(), now);
    }
  }
}

}  // namespace

Task<> Schedule::create_tables() {
  co_await change_schema_once(
      database_, "skerry_scheduled_1",
      "create table skerry_scheduled (position {serial}, name {key} not null, topic {name} not null, "
      "due_at {int64} not null, record {blob} not null, unique (name, topic)) {strict};"
      "create index skerry_scheduled_by_time on skerry_scheduled (due_at, position);");
}

Task<> Schedule::add(sql::Transaction& tx, OutgoingEvent event) {
  const std::int64_t due = std::chrono::ceil<std::chrono::milliseconds>(event.deliver_at->time_since_epoch()).count();
  std::string name = event.schedule_name.empty() ? event.event.id : event.schedule_name;
  std::string topic = event.topic;
  sql::Blob record{store_record(to_record(std::move(event)))};
  co_await tx.execute(
      sql::upsert(tx,
                  "insert into skerry_scheduled (name, topic, due_at, record) values (?, ?, ?, ?) "
                  "on conflict (name, topic) do update set due_at = excluded.due_at, record = excluded.record"),
      std::move(name), std::move(topic), due, std::move(record));
  tx.on_commit([this, due] { alarm_.wake_for(due); });
}

Task<bool> Schedule::cancel(sql::Transaction& tx, std::string name) {
  const std::int64_t deleted = co_await tx.execute("delete from skerry_scheduled where name = ?", std::move(name));
  co_return deleted > 0;
}

Task<> Schedule::run(Release release) {
  const auto warn = [](const Error& error) {
    log::warning("cannot release scheduled events; retrying", {{"error", error.to_string()}});
  };
  co_await alarm_.run({kScheduleSweepInterval, warn, kScheduleBackoff}, [&] { return release_due(release); });
}

Task<durable::NextLook> Schedule::release_due(Release& release) {
  const auto first =
      co_await database_.one<std::int64_t>("select due_at from skerry_scheduled order by due_at limit 1");
  if (!first) {
    waiting_.set(0);
    co_return durable::NextLook();
  }
  const std::int64_t now = co_await clock_.synchronize(database_);
  if (*first > now) {
    if (steady_now() >= next_count_) {
      next_count_ = steady_now() + kScheduleSweepInterval;
      const auto count = co_await database_.exactly_one<std::int64_t>("select count(*) from skerry_scheduled");
      waiting_.set(static_cast<double>(count));
    }
    const auto interval = skerry::internal::clock_check_interval(kScheduleSweepInterval);
    co_return durable::NextLook{std::min<std::int64_t>(*first, now + interval.count()), clock_.now_ms()};
  }
  // The lock keeps the timers of several processes from reordering the events of a key.
  const sql::TransactionOptions alone{.lock = "skerry_scheduled"};
  co_await database_.transaction(alone, [&](sql::Transaction& tx) { return release_batch(tx, now, release); });
  co_return durable::NextLook{now, now};
}

Task<> schedule_alone(sql::Database* database, Outbox* outbox, OutgoingEvent event) {
  if (database == nullptr) {
    co_await Error::failed_precondition(
        "a scheduled event waits in the database: call app.database() before run(), or set BusOptions::database");
  }
  co_await database->transaction([&](sql::Transaction& tx) { return outbox->publish(tx, event); });
}

}  // namespace skerry::events::internal
