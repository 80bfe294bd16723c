// SPDX-License-Identifier: Apache-2.0
//
// Executor is the interface for running SQL. It is implemented by Database, where each call is independent, and by
// Transaction. Take a `sql::Executor&` in code that should work both inside and outside a transaction.
//
//   auto user = co_await db.one<User>("select name, age from users where id = ?", id);
//   auto skus = co_await db.query<std::string>("select sku from products order by sku limit ?", 20);
//   auto changed = co_await db.execute("update products set stock = stock - ? where sku = ?", 2, sku);
//
// The row type T is a described struct, a single value, or Row (skerry/sql/row.h). Arguments are integers,
// floating-point numbers, bool, strings, Blob, nullptr, the types of skerry/sql/types.h, or a
// std::optional of these. They are bound as parameters and never become part of the SQL text. A std::vector fills
// `in (?)`. A std::vector<Value> that is the only argument holds all the arguments, as in a Statement.
// skerry/sql/query.h adds named parameters, optional filters and timeouts.
//
// Errors of all calls: ALREADY_EXISTS for a UNIQUE or primary key violation; FAILED_PRECONDITION for other constraints;
// UNAVAILABLE for a locked file or an unreachable server; RESOURCE_EXHAUSTED for a full disk or too many rows; INTERNAL
// for invalid SQL or mismatched types; UNKNOWN if a write may or may not have committed. docs/reference/sql.md has the
// full list. Their messages are private: a server logs them and does not send them to its clients.
//
// A statement that the database rejects changes nothing. In a Transaction, a write whose returned rows do not fit the
// call has already run: let the error propagate to roll it back.
//
// With an empty list, `in (?)` matches no row, and `not in (?)` matches every row. On PostgreSQL, a write outside a
// transaction whose result exceeds `max_rows` after its commit was sent fails with UNKNOWN. On SQLite, `vacuum into ?`
// needs a path that does not exist yet, and leaves an incomplete copy for you to delete if it fails halfway. On MySQL,
// each `call` costs at least two more round trips, which find out whether the procedure has committed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/sql/options.h"
#include "skerry/sql/query.h"
#include "skerry/sql/row.h"
#include "skerry/sql/types.h"

namespace skerry::sql {

namespace internal {
struct Answer;
/// Checks that rows fit what the caller asked for, before the statement that returned them is committed.
using RowCheck = Result<> (*)(const std::vector<Row>& rows);
Task<std::int64_t> changes_of(Task<Answer> answer);
using RowSink = std::function<Task<>(Row)>;
}  // namespace internal

/// One statement of a batch. Build the arguments with values().
struct Statement {
  std::string sql;
  std::vector<Value> arguments = {};
};

struct StatementResult {
  std::vector<Row> rows;
  /// The number of rows inserted, updated or deleted.
  std::int64_t changes = 0;
  /// Each result of a MySQL procedure that returns several, with its OUT values as the last. Otherwise empty.
  std::vector<std::vector<Row>> result_sets = {};
};

/// Returns the columns of the unique index or primary key that a write violated, in lower case and in the key's order.
/// An expression such as `lower(email)` counts as the columns in it. The result is empty for any other error, and if
/// PostgreSQL hides the key because of row-level security or a missing SELECT privilege. If a row violates several
/// keys, the engine picks one.
std::vector<std::string> duplicate_columns(const Error& error);

class Executor {
 public:
  explicit Executor(Engine engine = Engine::kSqlite) : engine_(engine) {}
  Executor(const Executor&) = delete;
  Executor& operator=(const Executor&) = delete;
  virtual ~Executor() = default;

  Engine engine() const { return engine_; }

  /// Returns all rows of one statement. On a Database, a statement that writes (INSERT ... RETURNING, for example) runs
  /// in its own transaction: it is on disk when the call returns, and is rolled back if a row does not convert to T.
  template <class T = Row, class... Args>
  // NOLINTNEXTLINE(performance-unnecessary-value-param): most argument types are moved
  Task<std::vector<T>> query(std::string_view sql, Args... arguments) {
    return fetch_all<T>(internal::make_call(engine_, sql, std::move(arguments)...));
  }
  template <class T = Row>
  Task<std::vector<T>> query(Query statement) {
    return fetch_all<T>(std::move(statement.call_));
  }

  /// Like query(), but returns the only row, or nullopt if there is none. More than one row fails with INTERNAL, which
  /// on a Database also rolls back a write.
  template <class T = Row, class... Args>
  // NOLINTNEXTLINE(performance-unnecessary-value-param): most argument types are moved
  Task<std::optional<T>> one(std::string_view sql, Args... arguments) {
    return map_one<T>(fetch(internal::make_call(engine_, sql, std::move(arguments)...), &check_one<T>));
  }
  template <class T = Row>
  Task<std::optional<T>> one(Query statement) {
    return map_one<T>(fetch(std::move(statement.call_), &check_one<T>));
  }

  /// Like one(), but fails with NOT_FOUND if there is no row. A handler can pass that error on: it names no table.
  /// A write without RETURNING fails with INTERNAL and does not run.
  template <class T = Row, class... Args>
  // NOLINTNEXTLINE(performance-unnecessary-value-param): most argument types are moved
  Task<T> exactly_one(std::string_view sql, Args... arguments) {
    return map_only<T>(fetch_only(internal::make_call(engine_, sql, std::move(arguments)...), &check_only<T>));
  }
  template <class T = Row>
  Task<T> exactly_one(Query statement) {
    return map_only<T>(fetch_only(std::move(statement.call_), &check_only<T>));
  }

  /// Passes each row of a SELECT to consume(T), which returns a Task<>. Only a small batch of rows is in memory at a
  /// time, and max_rows does not apply. consume() may run other statements; its error ends the stream and is returned
  /// unchanged. A timeout applies to each batch. A transaction that has streamed a row is not retried.
  ///
  /// A batch has at most 512 rows and about 1 MiB. A stream reads one snapshot, except in a transaction on SQLite,
  /// where it may see what consume() writes. SQLite runs `max_readers` streams at once, and a pool gives three quarters
  /// of its connections to them; one more waits, and then fails with UNAVAILABLE. consume() may take three quarters of
  /// `idle_transaction_timeout` for each row. MySQL computes the whole result before it sends the first row.
  template <class T = Row, class F>
  Task<> stream(Query statement, F consume) {
    co_await stream_rows(std::move(statement.call_), [&consume](Row row) -> Task<> {
      T mapped = co_await row.as<T>();
      co_await consume(std::move(mapped));
    });
  }
  template <class T = Row, class F>
  Task<> stream(std::string_view sql, F consume) {
    return stream<T>(Query(sql), std::move(consume));
  }

  /// Runs a write statement and returns the number of rows inserted, updated or deleted. On a Database, the statement
  /// runs in its own transaction and is on disk when the call returns.
  template <class... Args>
  // NOLINTNEXTLINE(performance-unnecessary-value-param): most argument types are moved
  Task<std::int64_t> execute(std::string_view sql, Args... arguments) {
    return internal::changes_of(write(internal::make_call(engine_, sql, std::move(arguments)...)));
  }
  Task<std::int64_t> execute(Query statement);

  /// Runs an INSERT of one row, without RETURNING, and returns the integer that it has in `key_column`, or nullopt if
  /// it wrote no row. It works on every engine. On MySQL, that must be the table's AUTO_INCREMENT column.
  template <class... Args>
  // NOLINTNEXTLINE(performance-unnecessary-value-param): most argument types are moved
  Task<std::optional<std::int64_t>> insert_returning(std::string key_column, std::string_view sql, Args... arguments) {
    return fetch_key(std::move(key_column), internal::make_call(engine_, sql, std::move(arguments)...));
  }
  Task<std::optional<std::int64_t>> insert_returning(std::string key_column, Query statement) {
    return fetch_key(std::move(key_column), std::move(statement.call_));
  }

  /// Runs the statements in order and returns one result for each, or the first error. On PostgreSQL they are
  /// pipelined: the batch takes one round trip. On a Database, the batch is one transaction.
  virtual Task<std::vector<StatementResult>> batch(std::vector<Statement> statements) = 0;

  /// Sends a notification to the listeners of `channel` (Database::listen). In a transaction, it is sent at the commit.
  /// The payload is text of less than 8,000 bytes. Fails with UNIMPLEMENTED except on PostgreSQL.
  Task<> notify(std::string channel, std::string payload = {});

 protected:
  virtual Task<std::vector<Row>> fetch(internal::Call call, internal::RowCheck check) = 0;
  virtual Task<internal::Answer> write(internal::Call call) = 0;
  virtual Task<> stream_rows(internal::Call call, internal::RowSink consume) = 0;

 private:
  Task<Row> fetch_only(internal::Call call, internal::RowCheck check);
  Task<std::optional<std::int64_t>> fetch_key(std::string column, internal::Call call);
  static Error no_row();
  static Error too_many_rows(std::size_t count) {
    return Error::internal("expected at most one row, got {}; use query() to read several", count).as_server_fault();
  }
  template <class T>
  static Result<> check_all(const std::vector<Row>& rows) {
    for (const Row& row : rows) {
      if (auto mapped = row.as<T>(); !mapped) return fail(std::move(mapped));
    }
    return {};
  }
  template <class T>
  static Result<> check_one(const std::vector<Row>& rows) {
    if (rows.size() > 1) return fail(too_many_rows(rows.size()));
    return check_all<T>(rows);
  }
  template <class T>
  static Result<> check_only(const std::vector<Row>& rows) {
    if (rows.empty()) return fail(no_row());
    return check_one<T>(rows);
  }
  template <class T>
  Task<std::vector<T>> fetch_all(internal::Call call) {
    if constexpr (std::same_as<T, Row>) {
      co_return co_await fetch(std::move(call), &check_all<T>);
    } else {
      internal::RowConverter<T> converter;
      call.taker = &converter;
      const std::vector<Row> rows = co_await fetch(std::move(call), &check_all<T>);
      converter.reserve(rows.size());
      for (const Row& row : rows) converter.take(row);
      co_return co_await std::move(converter).finish();
    }
  }
  template <class T>
  static Task<std::optional<T>> map_one(Task<std::vector<Row>> rows) {
    const std::vector<Row> found = co_await std::move(rows);
    if (found.empty()) co_return std::nullopt;
    if (found.size() > 1) co_return too_many_rows(found.size());
    co_return co_await found.front().as<T>();
  }
  template <class T>
  static Task<T> map_only(Task<Row> found) {
    const Row row = co_await std::move(found);
    co_return co_await row.as<T>();
  }

  const Engine engine_;
};

}  // namespace skerry::sql
