// SPDX-License-Identifier: Apache-2.0
//
// PostgresTurn is one attempt at a transaction or a single statement. BEGIN travels with the first statement, and
// COMMIT with the last if that is known.
#pragma once

#include <atomic>
#include <optional>

#include "skerry/async/sync.h"
#include "skerry/sql/pool/pooled_turn.h"
#include "skerry/sql/postgres/session.h"

namespace skerry::sql::internal::postgres {

class PostgresTurn final : public PooledTurn {
 public:
  PostgresTurn(Session& session, const DatabaseOptions& database, const TransactionOptions& options)
      : PooledTurn(Engine::kPostgres, session, database, options), session_(session) {
    session_.start_turn();
  }

  Task<> run_single(const Call* call, RowCheck check, Answer* result) override;
  Task<> run_without_transaction(TransactionBody body) override;
  Task<> run_whole_batch(const std::vector<Statement>* statements, std::vector<StatementResult>* results) override;
  Task<Answer> run(std::string sql, std::vector<Value> arguments, CallTimeout timeout) override;
  Task<StatementShape> prepare(std::string sql, std::vector<Value> arguments) override;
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

 private:
  // Waits for the other tasks of the body, and fails if the transaction has failed.
  Task<Mutex::Guard> enter();
  Task<> prepare_session();
  Result<CachedStatement*> user_statement(std::string_view sql);
  Task<> run_alone(const Call* call, RowCheck check, StatementResult* result);
  Task<> run_committing_program(const Call* call, StatementResult* result);
  void note_changes(const StatementText& text);
  void add_clean_up();
  void add_begin();
  void add_commit();
  Task<> learn_types(CachedStatement* statement, std::span<const Value> arguments, CallTimeout timeout = std::nullopt);
  Task<TypeList> column_types(std::string target, std::size_t count);
  Task<> add_batch(const std::vector<Statement>* statements, std::vector<StatementResult>* results);
  Task<> exchange(const StatementText* text, CallTimeout timeout = std::nullopt);
  Task<std::int64_t> run_simple(std::string sql, CopySource read, CopySink consume);
  Error record_failure(Error error) override;

  Session& session_;
  Value lock_key_;
  std::atomic<std::uint64_t> cursors_{0};
  // The commit of a call on its own is a part of that call.
  CallTimeout commit_timeout_;
  bool begun_ = false;
  bool has_changed_session_ = false;
  bool is_describing_ = false;
  // A CALL or DO on its own, which may turn out to control transactions.
  bool is_program_ = false;
};

}  // namespace skerry::sql::internal::postgres
