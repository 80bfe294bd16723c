// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/outbox/task_outbox.h"

#include <algorithm>
#include <map>

#include "skerry/base/json.h"
#include "skerry/durable/internal/agenda.h"
#include "skerry/durable/internal/receipt.h"
#include "skerry/durable/internal/retention.h"
#include "skerry/durable/internal/rows.h"
#include "skerry/sql/database.h"
#include "skerry/sql/internal/portable_script.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::queue::internal {
namespace {

constexpr const char* kTaskTables = R"(
create table skerry_task_outbox (position {serial}, queue {name} not null, created_at {int64} not null,
  hidden_until {int64} not null default 0, claims integer not null default 0, id {blob} not null,
  content_type text not null, headers {text} not null, body {blob} not null) {strict};
create index skerry_task_outbox_by_time on skerry_task_outbox (queue, hidden_until, position, created_at);
create table skerry_task_keys (queue {name} not null, name {blob_key} not null, task {blob} not null,
  expires_at {int64} not null, primary key (queue, name)) {clustered};
create index skerry_task_keys_by_time on skerry_task_keys (queue, expires_at);
)";

using StoredHeaders = std::map<std::string, std::string>;

struct TaskRow {
  std::int64_t position = 0, created_at = 0, claims = 0;
  sql::Blob id, body;
  std::string content_type, headers;
};
BOOST_DESCRIBE_STRUCT(TaskRow, (), (position, created_at, claims, id, body, content_type, headers))

struct TaskCount {
  std::string queue;
  std::int64_t tasks = 0, oldest = 0;
};
BOOST_DESCRIBE_STRUCT(TaskCount, (), (queue, tasks, oldest))

Result<Envelope> task_of_row(TaskRow& row) {
  const Result<StoredHeaders> headers = parse_json<StoredHeaders>(row.headers);
  if (!headers) return fail(Error::data_loss("its headers are damaged: {}", headers.error().message()));
  Envelope task{.id = row.id.bytes, .body = std::move(row.body.bytes), .content_type = std::move(row.content_type)};
  for (const auto& [name, value] : *headers) read_header(task, name, value);
  return task;
}

}  // namespace

TaskOutbox::TaskOutbox(std::string queue, const QueueOptions& options)
    : queue_(std::move(queue)),
      former_queue_(options.renamed_from),
      database_(*options.database),
      max_tasks_(options.max_outbox_tasks) {}

Task<> TaskOutbox::open() {
  return opened_.run([this]() -> Task<> {
    co_await database_.fill_once("skerry_task_outbox_1",
                                 [](sql::Transaction& tx) { return sql::internal::portable_script(tx, kTaskTables); });
    co_await adopt_former_rows();
  });
}

// MySQL reads the table that it updates only through a derived table that it cannot merge.
Task<> TaskOutbox::adopt_former_rows() {
  if (former_queue_.empty()) co_return;
  durable::Statements renames{
      {"update skerry_task_outbox set queue = ? where queue = ?", sql::values(queue_, former_queue_)},
      {"update skerry_task_keys set queue = ? where queue = ? and name not in "
       "(select name from (select distinct name from skerry_task_keys where queue = ?) as taken)",
       sql::values(queue_, former_queue_, queue_)}};
  co_await database_.batch(durable::apart(), std::move(renames));
}

Task<std::string> TaskOutbox::add(sql::Transaction& tx, Envelope task, std::chrono::milliseconds unique_timeout) {
  if (!opened_.is_done()) {
    co_return Error::failed_precondition("queue {} is not open yet: await its open() before the transaction", queue_);
  }
  if (is_full_) {
    co_return Error::resource_exhausted(
        "the outbox of queue {} has reached max_outbox_tasks ({}): check the broker or raise the limit", queue_,
        max_tasks_);
  }
  const sql::Blob id{task.id};
  const std::int64_t now = co_await clock_.synchronize(tx);
  if (!task.unique_key.empty()) {
    const sql::Blob key{task.unique_key};
    const auto lifetime = std::max(task.due - current_time(), std::chrono::milliseconds(0)) + unique_timeout;
    // This locks the row even if it changes nothing, so the holder is still there for the next statement.
    const durable::RowClaim take{.table = "skerry_task_keys",
                                 .key = {"queue", "name"},
                                 .columns = {"task", "expires_at"},
                                 .values = sql::values(queue_, key, id, now + lifetime.count(), now),
                                 .condition = "known.expires_at <= ?"};
    const durable::Results taken = co_await tx.batch(take.statements(tx.engine()));
    if (!durable::RowClaim::has_succeeded(tx.engine(), taken)) {
      const auto holder =
          co_await tx.one<sql::Blob>("select task from skerry_task_keys where queue = ? and name = ?", queue_, key);
      const telemetry::Counter duplicates = telemetry::current().metrics().counter(
          "skerry_queue_duplicates_total", "Pushes whose unique key was taken", {{"queue", queue_}});
      tx.on_commit([duplicates] { duplicates.increment(); });
      co_return holder.value().bytes;
    }
  }
  StoredHeaders headers;
  write_headers(task, [&](std::string_view name, std::string value) { headers.emplace(name, std::move(value)); });
  sql::Blob body{std::move(task.body)};
  sql::Statement insert{
      "insert into skerry_task_outbox (queue, created_at, id, content_type, headers, body) values (?, ?, ?, ?, ?, ?)",
      sql::values(queue_, now, id, task.content_type, to_json(headers), std::move(body))};
  co_await durable::add_to_outbox(tx, durable::kTaskOutbox, std::move(insert));
  tx.on_commit([alarm = alarm_] { alarm->wake(); });
  co_return std::move(task.id);
}

Task<std::string> TaskOutbox::add_alone(Envelope task, std::chrono::milliseconds unique_timeout) {
  co_await open();
  co_return co_await database_.transaction(durable::apart(),
                                           [&](sql::Transaction& tx) { return add(tx, task, unique_timeout); });
}

Task<> TaskOutbox::release_key(std::string key, std::string id) {
  co_await open();
  std::vector<sql::Value> row = sql::values(queue_, sql::Blob{std::move(key)}, sql::Blob{id});
  const sql::StatementResult released = co_await durable::run_apart(
      database_, {"delete from skerry_task_keys where queue = ? and name = ? and task = ?", std::move(row)});
  if (released.changes > 0) co_return;
  log::warning(
      "a task's unique key is not in this database; unless it has expired or the task ran twice, it stays "
      "taken in the pusher's. Give the worker's queue the pusher's database and schema",
      {{"queue", queue_}, {"task", id}});
}

Task<> TaskOutbox::remove_expired_keys(skerry::internal::RetentionClock& expiry) {
  const std::int64_t wall = co_await clock_.synchronize(database_);
  const std::int64_t now = durable::expiry_time(expiry, wall);
  co_await durable::run_apart(
      database_, {"delete from skerry_task_keys where queue = ? and expires_at <= ?", sql::values(queue_, now)});
}

Task<std::vector<TaskOutbox::Claimed>> TaskOutbox::claim(int limit, std::chrono::milliseconds duration) {
  const std::int64_t now = co_await clock_.synchronize(database_);
  durable::RowsUpdate claim{.table = durable::kTaskOutbox,
                            .key = "position",
                            .change = {"hidden_until = ?, claims = claims + 1", sql::values(now + duration.count())},
                            .choice = {"queue = ? and hidden_until <= ? order by hidden_until, position limit ?",
                                       sql::values(queue_, now, limit)},
                            .returning = "position, created_at, claims, id, body, content_type, headers",
                            .mysql_index = "skerry_task_outbox_by_time"};
  const std::vector<sql::Row> rows = co_await durable::update_unlocked(database_, std::move(claim));
  std::vector<Claimed> claimed;
  for (const sql::Row& found : rows) {
    TaskRow row = co_await found.as<TaskRow>();
    claimed.push_back(
        {row.position, row.created_at, row.id.bytes, static_cast<std::uint32_t>(row.claims), task_of_row(row)});
  }
  std::ranges::sort(claimed, {}, &Claimed::position);
  co_return claimed;
}

Task<> TaskOutbox::hide(std::vector<std::int64_t> positions, std::chrono::milliseconds duration) {
  if (positions.empty()) co_return;
  const std::int64_t now = co_await clock_.synchronize(database_);
  co_await durable::run_apart(database_, {"update skerry_task_outbox set hidden_until = ? where position in (?)",
                                          sql::values(now + duration.count(), std::move(positions))});
}

Task<> TaskOutbox::shorten_claims(std::chrono::milliseconds longest) {
  const std::int64_t now = co_await clock_.synchronize(database_);
  const std::int64_t future = now + (longest + skerry::internal::kMinClockJump).count();
  durable::RowsUpdate shorten{.table = durable::kTaskOutbox,
                              .key = "position",
                              .change = {"hidden_until = ?", sql::values(now + longest.count())},
                              .choice = {"queue = ? and hidden_until > ?", sql::values(queue_, future)},
                              .mysql_index = "skerry_task_outbox_by_time"};
  co_await durable::update_unlocked(database_, std::move(shorten));
}

Task<> TaskOutbox::remove(std::vector<const Claimed*> rows) {
  if (rows.empty()) co_return;
  std::vector<std::int64_t> positions, times;
  std::vector<sql::Blob> ids;
  for (const Claimed* row : rows) {
    positions.push_back(row->position);
    times.push_back(row->created_at);
    ids.push_back({row->id});
  }
  co_await database_.batch(
      durable::apart(), durable::removal_of(database_.engine(), durable::kTaskOutbox, {"position", "created_at", "id"},
                                            positions, times, ids));
}

Task<> TaskOutbox::keep_on_agenda() {
  return durable::keep_on_agenda(database_,
                                 {{"select 0 from skerry_task_outbox where queue = ? limit 1", sql::values(queue_)}});
}

Task<TaskOutbox::Backlog> TaskOutbox::measure() {
  const auto counts = co_await database_.query<TaskCount>(
      "select queue, count(*) as tasks, min(created_at) as oldest from skerry_task_outbox group by queue");
  const std::int64_t now = co_await clock_.synchronize(database_);
  Backlog backlog;
  for (const TaskCount& count : counts) {
    const std::chrono::milliseconds age(std::abs(now - count.oldest));
    if (count.queue == queue_) {
      backlog.tasks = count.tasks;
      backlog.oldest_age = age;
    } else {
      backlog.other_queues[count.queue] = age;
    }
  }
  is_full_ = backlog.tasks >= max_tasks_;
  co_return backlog;
}

}  // namespace skerry::queue::internal
