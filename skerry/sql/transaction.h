// SPDX-License-Identifier: Apache-2.0
//
// Transaction is the handle passed to the body of Database::transaction. Each statement sees the changes of earlier
// statements in the transaction. On a server, a failed statement fails the whole transaction, unless it ran inside
// savepoint().
//
// A transaction cannot continue after a statement that was cancelled.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/sql/executor.h"

namespace skerry::sql {

namespace internal {
class TransactionTurn;
}

/// Valid only while the body runs. Child tasks of a scope in the body may share it; their calls are serialized.
class Transaction final : public Executor {
 public:
  Transaction(Engine engine, internal::TransactionTurn& turn) : Executor(engine), turn_(turn) {}

  Task<std::vector<StatementResult>> batch(std::vector<Statement> statements) override;

  /// Runs a statement once per argument list, without a round trip for each. Returns the total number of rows changed.
  Task<std::int64_t> execute_each(std::string_view sql, std::vector<std::vector<Value>> lists);

  /// Runs several semicolon-separated statements without parameters.
  Task<> script(std::string_view sql);

  /// Runs body(). If it fails, undoes its changes and its on_commit() calls and returns its error; the transaction can
  /// then continue. Savepoints may nest, but tasks outside the body must not use the transaction meanwhile.
  Task<> savepoint(std::function<Task<>()> body);

  /// Waits until no other transaction holds the lock `name`, and holds it until this transaction ends. Use it with
  /// Isolation::kReadCommitted, where later statements see what the previous holder wrote. It is an advisory lock
  /// within the schema on a server, and does nothing on SQLite, which has a single writer.
  Task<> lock(std::string name);

  /// Inserts rows in bulk, with COPY on PostgreSQL, and returns their number. The names are quoted, so case matters.
  /// The table may be qualified: "schema.table".
  Task<std::int64_t> copy_rows(std::string table, std::vector<std::string> columns,
                               std::vector<std::vector<Value>> rows);

  /// Runs `COPY ... FROM STDIN` with the chunks that read() returns, up to the first empty one. Returns the number of
  /// rows. read() must not use this transaction. Fails with UNIMPLEMENTED except on PostgreSQL.
  Task<std::int64_t> copy_in(std::string sql, std::function<Task<std::string>()> read);

  /// Runs `COPY ... TO STDOUT` and passes each row to consume() as it arrives. Otherwise like copy_in(). A stream
  /// cannot be rewound, so a transaction that has called either is not retried.
  Task<std::int64_t> copy_out(std::string sql, std::function<Task<>(std::string)> consume);

  /// Registers `call` to run after the commit is on disk and before Database::transaction returns. It does not run
  /// after a rollback. Use it to wake tasks that wait for the data; it must be fast and must not fail.
  void on_commit(std::function<void()> call) { on_commit_.push_back(std::move(call)); }

 protected:
  Task<std::vector<Row>> fetch(internal::Call call, internal::RowCheck check) override;
  Task<internal::Answer> write(internal::Call call) override;
  Task<> stream_rows(internal::Call call, internal::RowSink consume) override;

 private:
  friend class Database;
  friend class internal::TransactionTurn;

  void committed() {
    for (const auto& call : on_commit_) call();
  }

  internal::TransactionTurn& turn_;
  std::chrono::milliseconds slow_query_threshold_{0};
  std::vector<std::function<void()>> on_commit_;
};

}  // namespace skerry::sql
