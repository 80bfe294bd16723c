// SPDX-License-Identifier: Apache-2.0
//
// PostgresTurn is one attempt at a transaction or a single statement. BEGIN travels with the first statement, and
// COMMIT with the last if that is known. The turn remembers its first failure, which decides whether another attempt is
// safe, whatever the body has made of the error.
#pragma once

#include <atomic>
#include <optional>

#include "skerry/async/sync.h"
#include "skerry/sql/backend/transaction_turn.h"
#include "skerry/sql/postgres/session.h"

namespace skerry::sql::internal::postgres {

/// Why an attempt that certainly committed nothing may succeed next time.
enum class RetryReason : std::uint8_t { kNone, kConflict, kStaleStatement, kReadOnlyServer, kLostConnection };

class PostgresTurn final : public TransactionTurn {
 public:
  /// The arguments must outlive the turn, and the optional members of `options` must be set.
  PostgresTurn(Session& session, const DatabaseOptions& database, const TransactionOptions& options)
      : TransactionTurn(Engine::kPostgres), session_(session), database_(database), options_(options) {
    session_.start_turn();
  }

  /// Each of these is a whole turn, in place of run_body(). `check` is null if the caller wants no rows.
  Task<> run_single(const Call* call, RowCheck check, StatementResult* result);
  Task<> run_without_transaction(TransactionBody body);
  Task<> run_whole_batch(const std::vector<Statement>* statements, std::vector<StatementResult>* results);

  Task<Answer> run(std::string sql, std::vector<Value> arguments, CallTimeout timeout) override;
  Task<> stream(Call call, RowSink consume) override;
  Task<std::vector<StatementResult>> run_batch(std::vector<Statement> statements) override;
  Task<std::int64_t> run_each(std::string sql, std::vector<std::vector<Value>> lists) override;
  Task<> run_script(std::string sql) override;
  Task<> begin_savepoint() override;
  Task<> end_savepoint(bool succeeded) override;
  Task<> lock(std::string name) override;
  Task<std::int64_t> copy_rows(std::string target, std::vector<std::vector<Value>> rows) override;
  Task<std::int64_t> copy_in(std::string sql, CopySource read) override;
  Task<std::int64_t> copy_out(std::string sql, CopySink consume) override;
  Task<> finish(bool succeeded) override;

  RetryReason retry_reason() const { return repeatable_ ? retry_reason_ : RetryReason::kNone; }
  /// Whether a commit has been sent, or a write that commits by itself.
  bool sent_commit() const { return sent_commit_; }

 private:
  // Waits for the other tasks of the body, and fails if the transaction has failed.
  Task<Mutex::Guard> enter();
  Task<> prepare_session();
  Result<CachedStatement*> user_statement(std::string_view sql);
  void add_begin();
  void add_commit();
  Result<> add_batch(const std::vector<Statement>& statements, std::vector<StatementResult>& results);
  Task<> exchange(const StatementText* text, CallTimeout timeout = std::nullopt);
  Task<std::int64_t> run_simple(std::string sql, CopySource read, CopySink consume);
  Task<> read_cursor(std::string cursor, CallTimeout timeout, RowSink consume);
  // Runs `work` in a span and records its failure.
  template <class T>
  Task<T> observe(const StatementText* text, Task<T> work);
  Error record_failure(Error error);

  Session& session_;
  const DatabaseOptions& database_;
  const TransactionOptions& options_;
  Mutex one_at_a_time_;
  Value lock_key_;
  std::optional<Error> failure_;
  RetryReason retry_reason_ = RetryReason::kNone;
  std::atomic<std::uint64_t> cursors_{0};
  bool autocommits_ = false;
  bool begun_ = false;
  // Stays set if a call is cancelled, which leaves it unknown how much of the call ran.
  bool interrupted_ = false;
  bool sent_commit_ = false;
  bool repeatable_ = true;
};

}  // namespace skerry::sql::internal::postgres
