// SPDX-License-Identifier: Apache-2.0
//
// TransactionTurn is one attempt at a transaction, which owns a connection while it exists. It is the part of a
// Transaction that differs between engines; Transaction documents the functions.
#pragma once

#include "skerry/sql/backend/answer.h"
#include "skerry/sql/backend/statement_shape.h"
#include "skerry/sql/database.h"

namespace skerry::sql::internal {

/// The timeout for a commit or rollback, which ignores cancellation. Long enough for a stalled disk.
inline constexpr std::chrono::hours kFinishLimit{1};

using CopySource = std::function<Task<std::string>()>;
using CopySink = std::function<Task<>(std::string)>;

class TransactionTurn {
 public:
  explicit TransactionTurn(Engine engine) : engine_(engine) {}
  virtual ~TransactionTurn() = default;

  /// Runs the body, then finish(), and after a commit the calls registered with Transaction::on_commit.
  Task<> run_body(TransactionBody body);

  virtual Task<Answer> run(std::string sql, std::vector<Value> arguments, CallTimeout timeout) = 0;
  /// Fails as run() would for a statement that is invalid or has another number of parameters, and runs nothing.
  virtual Task<StatementShape> prepare(std::string sql, std::vector<Value> arguments) = 0;
  static Task<StatementShape> prepare_in(Transaction& tx, std::string sql, std::vector<Value> arguments) {
    return turn_of(tx).prepare(std::move(sql), std::move(arguments));
  }
  virtual Task<> stream(Call call, RowSink consume) = 0;
  virtual Task<std::vector<StatementResult>> run_batch(std::vector<Statement> statements) = 0;
  virtual Task<std::int64_t> run_each(std::string sql, std::vector<std::vector<Value>> lists) = 0;
  virtual Task<> run_script(std::string sql) = 0;
  virtual Task<> begin_savepoint() = 0;
  virtual Task<> end_savepoint(bool succeeded) = 0;
  virtual Task<> lock(std::string name) = 0;
  /// `target` is the quoted table with its column list. There is at least one row.
  virtual Task<std::int64_t> copy_rows(std::string target, std::vector<std::vector<Value>> rows) = 0;
  virtual Task<std::int64_t> copy_in(std::string sql, CopySource read) = 0;
  virtual Task<std::int64_t> copy_out(std::string sql, CopySink consume) = 0;
  /// Commits (and waits until durable) or rolls back. Called once, shielded from cancellation.
  virtual Task<> finish(bool succeeded) = 0;

 protected:
  /// For a turn that wraps that of another transaction.
  static TransactionTurn& turn_of(Transaction& tx) { return tx.turn_; }
  static void move_commit_calls(Transaction& from, Transaction& to) { to.on_commit_ = std::move(from.on_commit_); }

 private:
  const Engine engine_;
};

}  // namespace skerry::sql::internal
