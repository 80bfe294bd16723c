// SPDX-License-Identifier: Apache-2.0
//
// MysqlTurn is one attempt at a transaction or a single statement. The server undoes only the statement that fails, but
// the turn then refuses to go on, as PostgreSQL does.
#pragma once

#include "skerry/sql/mysql/session.h"
#include "skerry/sql/pool/pooled_turn.h"

namespace skerry::sql::internal::mysql {

class MysqlTurn final : public PooledTurn {
 public:
  MysqlTurn(Session& session, const DatabaseOptions& database, const TransactionOptions& options)
      : PooledTurn(Engine::kMysql, session, database, options),
        session_(session),
        timeout_(*options.statement_timeout) {}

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
  // Waits for the other tasks of the body, fails if the transaction has failed, and begins it if necessary.
  Task<Mutex::Guard> enter(CallTimeout timeout = std::nullopt);
  Result<> check_session();
  SessionMode mode(bool autocommits) const;
  Result<> admit(const StatementText& text);
  Error record_failure(Error error) override;

  // These run inside observe().
  Task<> begin(Session::Timeout timeout);
  Task<Answer> execute(StatementPtr statement, std::span<const Value> arguments, CallTimeout timeout);
  Task<Answer> send(StatementPtr statement, std::span<const Value> arguments, Session::Timeout timeout);
  Task<Answer> send_script_part(const StatementText* text, std::string sql);
  // Notes whether the work commits, if its text leaves that open.
  Task<Answer> watched(const StatementText& text, Task<Answer> work);
  Task<Answer> watch_program(Task<Answer> work);
  Task<Answer> execute_alone(StatementPtr statement, const Call* call, bool reads);
  Task<std::vector<StatementResult>> execute_all(std::span<const Statement> statements);
  Task<> execute_text(std::string sql);
  Task<> collect(std::vector<StatementResult>* results);
  Task<> fail_with_key_columns(Error error);

  Task<Answer> fetch(StatementPtr cursor, std::size_t count, CallTimeout timeout);

  Session& session_;
  const Session::Timeout timeout_;
  int savepoints_ = 0;
  bool begun_ = false;
  bool has_written_ = false;
  // A statement may have committed writes before the end of the turn.
  bool may_have_committed_ = false;
  // A statement has been sent outside a transaction.
  bool sent_alone_ = false;
};

}  // namespace skerry::sql::internal::mysql
