// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/outbox/task_outbox.h"

#include <algorithm>
#include <map>

#include "skerry/base/json.h"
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
  std::int64_t tasks = 0;
  std::optional<std::int64_t> oldest;
};
BOOST_DESCRIBE_STRUCT(TaskCount, (), (tasks, oldest))

Result<Envelope> task_of_row(TaskRow& row) {
  const Result<StoredHeaders> headers = parse_json<StoredHeaders>(row.headers);
  if (!headers) return fail(Error::data_loss("its headers are damaged: {}", headers.error().message()));
  Envelope task{.id = row.id.bytes, .body = std::move(row.body.bytes), .content_type = std::move(row.content_type)};
  for (const auto& [name, value] : *headers) read_header(task, name, value);
  return task;
}

sql::TransactionOptions read_committed() { return {.isolation = sql::Isolation::kReadCommitted}; }

// A serializable statement would conflict with the transactions that push. A batch reaches PostgreSQL together with
// its commit, so a process that freezes leaves no row locked.
Task<sql::StatementResult> run_read_committed(sql::Database& database, std::string text,
                                              std::vector<sql::Value> arguments) {
  std::vector<sql::Statement> statements;
  statements.push_back({std::move(text), std::move(arguments)});
  std::vector<sql::StatementResult> results = co_await database.batch(read_committed(), std::move(statements));
  co_return std::move(results.front());
}

// For `position in (?)`, MySQL may scan the table, and then waits for the rows of open transactions.
Task<> run_for_each_row(sql::Database& database, std::string text, std::vector<std::vector<sql::Value>> rows) {
  co_await database.transaction(read_committed(), [&](sql::Transaction& tx) { return tx.execute_each(text, rows); });
}

// In both functions, the arguments are the queue, the time and the limit.
Task<std::vector<sql::Row>> claim_in_one_statement(sql::Database& database, std::int64_t until,
                                                   std::vector<sql::Value> arguments) {
  const std::string visible =
      "select position from skerry_task_outbox where queue = ? and hidden_until <= ? "
      "order by hidden_until, position limit ?";
  // PostgreSQL may run the subquery of `in` repeatedly, and then exceed the limit.
  const std::string chosen = database.engine() == sql::Engine::kSqlite
                                 ? "in (" + visible + ")"
                                 : "= any(array(" + visible + " for update skip locked))";
  arguments.emplace(arguments.begin(), until);
  sql::StatementResult claimed = co_await run_read_committed(
      database,
      "update skerry_task_outbox set hidden_until = ?, claims = claims + 1 where position " + chosen +
          " returning position, created_at, claims, id, body, content_type, headers",
      std::move(arguments));
  co_return std::move(claimed.rows);
}

Task<std::vector<sql::Row>> claim_on_mysql(sql::Database& database, std::int64_t until,
                                           std::vector<sql::Value> arguments) {
  co_return co_await database.transaction(read_committed(), [&](sql::Transaction& tx) -> Task<std::vector<sql::Row>> {
    std::vector<sql::Row> rows = co_await tx.query(
        "select position, created_at, claims + 1 as claims, id, body, content_type, headers "
        "from skerry_task_outbox force index (skerry_task_outbox_by_time) where queue = ? and hidden_until <= ? "
        "order by hidden_until, position limit ? for update skip locked",
        arguments);
    std::vector<std::vector<sql::Value>> claims;
    for (const sql::Row& row : rows) claims.push_back(sql::values(until, row.values().front()));
    co_await tx.execute_each("update skerry_task_outbox set hidden_until = ?, claims = claims + 1 where position = ?",
                             std::move(claims));
    co_return rows;
  });
}

}  // namespace

TaskOutbox::TaskOutbox(std::string queue, const QueueOptions& options)
    : queue_(std::move(queue)), database_(*options.database), max_tasks_(options.max_outbox_tasks) {}

Task<> TaskOutbox::open() {
  return opened_.run([this]() -> Task<> {
    co_await database_.fill_once("skerry_task_outbox_1",
                                 [](sql::Transaction& tx) { return sql::internal::portable_script(tx, kTaskTables); });
  });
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
    const char* take =
        tx.engine() == sql::Engine::kMysql
            ? "insert into skerry_task_keys values (?1, ?2, ?3, ?4) "
              "on duplicate key update task = if(expires_at <= ?5, ?3, task), expires_at = if(expires_at <= ?5, ?4, "
              "expires_at)"
            : "insert into skerry_task_keys values (?, ?, ?, ?) on conflict (queue, name) do update "
              "set task = excluded.task, expires_at = excluded.expires_at where skerry_task_keys.expires_at <= ?";
    const std::int64_t taken = co_await tx.execute(take, queue_, key, id, now + lifetime.count(), now);
    if (taken == 0) {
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
  co_await tx.execute(
      "insert into skerry_task_outbox (queue, created_at, id, content_type, headers, body) values (?, ?, ?, ?, ?, ?)",
      queue_, now, id, task.content_type, to_json(headers), std::move(body));
  tx.on_commit([event = added_] { event->set(); });
  co_return std::move(task.id);
}

Task<std::string> TaskOutbox::add_alone(Envelope task, std::chrono::milliseconds unique_timeout) {
  co_await open();
  co_return co_await database_.transaction(read_committed(),
                                           [&](sql::Transaction& tx) { return add(tx, task, unique_timeout); });
}

Task<> TaskOutbox::release_key(std::string key, std::string id) {
  co_await open();
  std::vector<sql::Value> row = sql::values(queue_, sql::Blob{std::move(key)}, sql::Blob{id});
  const sql::StatementResult released = co_await run_read_committed(
      database_, "delete from skerry_task_keys where queue = ? and name = ? and task = ?", std::move(row));
  if (released.changes > 0) co_return;
  log::warning(
      "a task's unique key is not in this database; unless it has expired or the task ran twice, it stays "
      "taken in the pusher's. Give the worker's queue the pusher's database and schema",
      {{"queue", queue_}, {"task", id}});
}

Task<> TaskOutbox::remove_expired_keys() {
  const std::int64_t now = co_await clock_.synchronize(database_);
  co_await run_read_committed(database_, "delete from skerry_task_keys where queue = ? and expires_at <= ?",
                              sql::values(queue_, now));
}

Task<std::vector<TaskOutbox::Claimed>> TaskOutbox::claim(int limit, std::chrono::milliseconds duration) {
  const std::int64_t now = co_await clock_.synchronize(database_);
  const auto claim_rows = database_.engine() == sql::Engine::kMysql ? claim_on_mysql : claim_in_one_statement;
  const std::vector<sql::Row> rows =
      co_await claim_rows(database_, now + duration.count(), sql::values(queue_, now, limit));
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
  co_await run_read_committed(database_, "update skerry_task_outbox set hidden_until = ? where position in (?)",
                              sql::values(now + duration.count(), std::move(positions)));
}

Task<> TaskOutbox::remove(std::vector<const Claimed*> rows) {
  if (rows.empty()) co_return;
  if (database_.engine() == sql::Engine::kMysql) {
    std::vector<std::vector<sql::Value>> keys;
    for (const Claimed* row : rows) keys.push_back(sql::values(row->position, row->created_at, sql::Blob{row->id}));
    co_return co_await run_for_each_row(
        database_, "delete from skerry_task_outbox where position = ? and created_at = ? and id = ?", std::move(keys));
  }
  std::vector<std::int64_t> positions, times;
  std::vector<sql::Blob> ids;
  for (const Claimed* row : rows) {
    positions.push_back(row->position);
    times.push_back(row->created_at);
    ids.push_back({row->id});
  }
  co_await run_read_committed(
      database_, "delete from skerry_task_outbox where position in (?) and created_at in (?) and id in (?)",
      sql::values(std::move(positions), std::move(times), std::move(ids)));
}

Task<TaskOutbox::Backlog> TaskOutbox::measure() {
  const auto count = co_await database_.one<TaskCount>(
      "select count(*) as tasks, min(created_at) as oldest from skerry_task_outbox where queue = ?", queue_);
  is_full_ = count->tasks >= max_tasks_;
  const std::int64_t now = co_await clock_.synchronize(database_);
  co_return Backlog{count->tasks, std::chrono::milliseconds(now - std::min(now, count->oldest.value_or(now)))};
}

}  // namespace skerry::queue::internal
