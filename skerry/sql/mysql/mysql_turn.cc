// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/mysql_turn.h"

#include "skerry/sql/backend/binding.h"
#include "skerry/sql/backend/hazard.h"
#include "skerry/sql/backend/linked_mysql.h"
#include "skerry/sql/backend/streams.h"
#include "skerry/sql/backend/unique_key.h"
#include "skerry/sql/mysql/commit_watch.h"
#include "skerry/sql/mysql/error.h"
#include "skerry/sql/mysql/script.h"
#include "skerry/sql/sqlite/error.h"

namespace skerry::sql::internal::mysql {
namespace {

constexpr std::size_t kMaxListsPerBatch = 1'000;
// Of one INSERT of copy_rows().
constexpr std::size_t kMaxCopiedValues = 1'000, kMaxCopiedBytes = 1U << 20U;

StatementText label(const char* operation) { return {.operation = operation, .summary = operation}; }
const StatementText kBatch = label("BATCH"), kBegin = label("BEGIN"), kCommit = label("COMMIT"),
                    kFetch = label("FETCH"), kLock = label("LOCK"), kSavepoint = label("SAVEPOINT");

// MySQL names a key "table.key", and MariaDB "key".
constexpr const char* kKeyColumns =
    "select column_name from information_schema.statistics where table_schema = database() and table_name = ? "
    "and ? in (index_name, concat(table_name, '.', index_name)) and column_name is not null order by seq_in_index";

Answer answer_of(Reply& reply) { return {std::move(reply.result()), false, reply.generated_key()}; }

}  // namespace

Error MysqlTurn::record_failure(Error error) {
  if (session_.busy() && sent_commit_) {
    error = unknown_outcome(std::move(error));
  } else if (session_.lost()) {
    // Outside a transaction, even a SELECT may have called a function that writes.
    if (!sent_alone_) retry_reason_ = RetryReason::kLostConnection;
  } else if (is_conflict(error)) {
    retry_reason_ = RetryReason::kConflict;
  } else if (session_.is_demoted() || (says_read_only(error) && !options_.read_only)) {
    session_.retire();
    retry_reason_ = RetryReason::kReadOnlyServer;
  } else if (says_object_exists(error) && !has_written_) {
    return error;  // there is nothing to roll back
  }
  if (may_have_committed_) {
    repeatable_ = false;
    if (error.code() != Code::kUnknown && (retry_reason_ != RetryReason::kNone || session_.busy()))
      error = partly_committed(std::move(error));
  }
  failure_ = error;
  return error;
}

// InnoDB's REPEATABLE READ loses concurrent updates without an error. For reads alone it is as good as SERIALIZABLE,
// and takes no locks.
SessionMode MysqlTurn::mode(bool autocommits) const {
  const Isolation strict = options_.read_only ? Isolation::kRepeatableRead : Isolation::kSerializable;
  return {autocommits, options_.read_only,
          options_.isolation == Isolation::kReadCommitted ? Isolation::kReadCommitted : strict,
          autocommits && !autocommits_};
}

Result<> MysqlTurn::check_session() {
  if (Result<> intact = check_intact(); !intact) return intact;
  if (Result<> attached = session_.attach(); !attached) return fail(record_failure(attached.error()));
  return {};
}

Task<> MysqlTurn::begin(Session::Timeout timeout) {
  co_await session_.start(mode(autocommits_), timeout);
  if (!options_.lock.empty()) co_await session_.lock(options_.lock, timeout);
}

Task<Mutex::Guard> MysqlTurn::enter(CallTimeout timeout) {
  Mutex::Guard guard = co_await one_at_a_time_.lock();
  co_await check_session();
  if (const Result<> left = check_time_left(timeout); !left) co_await record_failure(left.error());
  if (!std::exchange(begun_, true)) co_await observe(&kBegin, begin(timeout.value_or(timeout_)));
  co_return std::move(guard);
}

Result<> MysqlTurn::admit(const StatementText& text) {
  if (autocommits_) return {};
  if (text.operation.empty()) return fail(Error::internal("expected exactly one SQL statement"));
  if (text.kind == StatementKind::kControl)
    return fail(
        Error::internal("SQL must not control transactions or the session; use transaction(), savepoint() or lock()"));
  if (text.changes_session) session_.retire();
  if (text.kind == StatementKind::kWrite && !text.runs_program) has_written_ = true;
  if (text.operation == "EXECUTE") may_have_committed_ = true;  // it may stand for a CALL
  if (text.kind != StatementKind::kDefinition || !begun_) return {};
  if (has_written_) {
    Result<> allowed = report_hazard(
        database_.strict,
        fmt::format("{} commits the earlier writes of its transaction on MySQL; run it before them, or in a migration",
                    text.summary));
    if (!allowed) return allowed;
    may_have_committed_ = true;
  }
  has_written_ = repeatable_ = false;
  return {};
}

// The server names only the key.
Task<> MysqlTurn::fail_with_key_columns(Error error) {
  const std::span<Reply> replies = session_.replies();
  const auto failed = std::ranges::find_if(replies, [](const Reply& reply) { return reply.error().has_value(); });
  if (error.code() != Code::kAlreadyExists || failed == replies.end()) co_await error;
  sent_commit_ = false;
  auto rows = co_await session_
                  .query(kKeyColumns, values(failed->statement()->text.table, error.detail("constraint")), timeout_)
                  .result();
  if (!rows) co_await error;
  co_await with_duplicate_columns(std::move(error),
                                  rows_as<std::string>(*std::move(rows)).value_or(std::vector<std::string>()));
}

Task<Answer> MysqlTurn::execute(StatementPtr statement, std::span<const Value> arguments, CallTimeout timeout) {
  if (!session_.is_prepared_for(*statement, arguments))
    co_await session_.prepare(statement, arguments, timeout.value_or(timeout_));
  co_return co_await watched(statement->text, send(statement, arguments, timeout.value_or(timeout_)));
}

Task<Answer> MysqlTurn::send(StatementPtr statement, std::span<const Value> arguments, Session::Timeout timeout) {
  co_await session_.add(statement, arguments);
  const Result<> done = co_await session_.exchange(timeout).result();
  if (!done) co_await fail_with_key_columns(done.error());
  Answer answer = answer_of(session_.replies().back());
  if (session_.replies().back().has_warnings()) co_await session_.check_warnings(&statement->text, timeout);
  co_return answer;
}

Task<Answer> MysqlTurn::send_script_part(const StatementText* text, std::string sql) {
  co_await execute_text(std::move(sql));
  if (session_.replies().back().has_warnings()) co_await session_.check_warnings(text, timeout_);
  co_return Answer();
}

Task<Answer> MysqlTurn::watched(const StatementText& text, Task<Answer> work) {
  if (!text.runs_program || autocommits_ || options_.read_only) return work;
  return watch_program(std::move(work));
}

Task<Answer> MysqlTurn::watch_program(Task<Answer> work) {
  CommitWatch watch(session_, timeout_);
  co_await watch.start();
  const bool had_committed = std::exchange(may_have_committed_, true);
  bool is_checked = false;
  const Defer distrust([&] {
    if (!is_checked) session_.retire();  // autocommit may be on
  });
  Result<Answer> answer = co_await work.result();
  if (session_.busy() || session_.lost()) co_return co_await std::move(answer);
  const bool has_committed = co_await watch.finish(!answer);
  is_checked = true;
  may_have_committed_ = had_committed || has_committed;
  if (std::exchange(has_written_, true) && has_committed) {
    const Result<> allowed = report_hazard(
        database_.strict,
        "a procedure has ended the transaction that called it, so the earlier writes are not atomic with the later "
        "ones; call it on its own, or remove its transaction statements");
    if (!allowed && answer) co_return partly_committed(allowed.error());
  }
  co_return co_await std::move(answer);
}

Task<Answer> MysqlTurn::execute_alone(StatementPtr statement, const Call* call, bool reads) {
  SessionMode alone = mode(true);
  if (reads) alone.isolation.reset();  // a single read has one snapshot and takes no locks
  co_await session_.start(alone, call->timeout.value_or(timeout_));
  if (!session_.is_prepared_for(*statement, call->arguments))
    co_await session_.prepare(statement, call->arguments, call->timeout.value_or(timeout_));
  sent_alone_ = true;
  sent_commit_ = !reads && !options_.read_only;
  co_return co_await execute(std::move(statement), call->arguments, call->timeout);
}

Task<> MysqlTurn::execute_text(std::string sql) {
  session_.add_text(sql);
  co_await session_.exchange(timeout_);
}

Task<> MysqlTurn::collect(std::vector<StatementResult>* results) {
  if (!session_.has_queue()) co_return;
  const Result<> done = co_await session_.exchange(timeout_).result();
  if (!done) co_await fail_with_key_columns(done.error());
  co_await session_.take_results(*results);
}

// What could commit must not be on its way when an earlier statement fails.
Task<std::vector<StatementResult>> MysqlTurn::execute_all(std::span<const Statement> statements) {
  std::vector<StatementResult> results;
  results.reserve(statements.size());
  for (const Statement& next : statements) {
    const StatementPtr statement = session_.statement(next.sql);
    const StatementText& text = statement->text;
    const bool is_plain =
        text.kind == StatementKind::kRead || (text.kind == StatementKind::kWrite && !text.runs_program);
    const bool is_prepared = session_.is_prepared_for(*statement, next.arguments);
    if (!is_prepared || !is_plain || !session_.has_room_for(next.arguments)) co_await collect(&results);
    co_await admit(text);
    if (text.runs_program) {
      Answer answer = co_await execute(statement, next.arguments, std::nullopt);
      results.push_back(std::move(static_cast<StatementResult&>(answer)));
      continue;
    }
    if (!is_prepared) co_await session_.prepare(statement, next.arguments, timeout_);
    co_await session_.add(statement, next.arguments);
    if (session_.only_warns(text)) session_.add_warnings_query();
  }
  co_await collect(&results);
  co_return results;
}

Task<> MysqlTurn::run_single(const Call* call, RowCheck check, Answer* result) {
  co_await check_time_left(call->timeout);
  const StatementPtr statement = session_.statement(call->sql);
  const StatementText& text = statement->text;
  const bool reads = text.kind == StatementKind::kRead && check != nullptr;
  const bool writes = !reads && (text.kind == StatementKind::kRead || text.kind == StatementKind::kWrite);
  // If the statement committed by itself, a timeout would leave the outcome unknown, a procedure could stop
  // halfway, and a check would come too late.
  if (writes && (check != nullptr || call->timeout || text.runs_program || session_.only_warns(text))) {
    co_return co_await run_body([&](Transaction&) -> Task<> {
      Answer answer = co_await run(call->sql, call->arguments, call->timeout);
      if (check != nullptr) {
        co_await check_one_result(answer);
        co_await check(answer.rows);
      }
      *result = {{std::move(answer.rows), answer.changes}, false, answer.generated_key};
    });
  }
  co_await admit(text);
  Answer answer = co_await observe(&text, execute_alone(statement, call, reads));
  *result = {{std::move(answer.rows), answer.changes}, false, answer.generated_key};
}

Task<> MysqlTurn::run_without_transaction(TransactionBody body) {
  session_.retire();
  autocommits_ = true;
  Transaction session(Engine::kMysql, *this);
  co_await body(session);
}

Task<> MysqlTurn::run_whole_batch(const std::vector<Statement>* statements, std::vector<StatementResult>* results) {
  co_await run_body([&](Transaction&) -> Task<> {
    const auto guard = co_await enter();
    *results = co_await observe(&kBatch, execute_all(*statements));
  });
}

Task<Answer> MysqlTurn::run(std::string sql, std::vector<Value> arguments, CallTimeout timeout) {
  const auto guard = co_await enter(timeout);
  const StatementPtr statement = session_.statement(sql);
  co_await admit(statement->text);
  co_return co_await observe(&statement->text, execute(statement, arguments, timeout));
}

Task<StatementShape> MysqlTurn::prepare(std::string sql, std::vector<Value> arguments) {
  const auto guard = co_await enter(std::nullopt);
  co_return co_await session_.describe(std::move(sql), arguments, timeout_);
}

// A cursor leaves the connection free for the statements of consume().
Task<> MysqlTurn::stream(Call call, RowSink consume) {
  const std::string operation = scan_statement(call.sql).operation;
  if (operation != "SELECT" && operation != "VALUES" && operation != "TABLE") co_await cannot_stream();
  auto guard = co_await enter(call.timeout);
  const StatementPtr cursor = session_.cursor(call.sql);
  Answer opened = co_await observe(&cursor->text, execute(cursor, call.arguments, call.timeout));
  guard.unlock();
  const Result<> read = co_await read_cursor(
                            [&](std::size_t count) -> Task<Answer> {
                              // The server may send the rows at once instead of opening a cursor.
                              if (!cursor->has_open_cursor) co_return std::exchange(opened, {});
                              co_return co_await fetch(cursor, count, call.timeout);
                            },
                            std::move(consume))
                            .result();
  const auto closing = co_await one_at_a_time_.lock();
  session_.close(cursor);
  if (!read) co_await read.error();
}

Task<Answer> MysqlTurn::fetch(StatementPtr cursor, std::size_t count, CallTimeout timeout) {
  const auto guard = co_await enter(timeout);
  session_.add_fetch(cursor, count);
  co_await observe(&kFetch, session_.exchange(timeout.value_or(timeout_)));
  co_return answer_of(session_.replies().back());
}

Task<std::vector<StatementResult>> MysqlTurn::run_batch(std::vector<Statement> statements) {
  const auto guard = co_await enter();
  co_return co_await observe(&kBatch, execute_all(statements));
}

Task<std::int64_t> MysqlTurn::run_each(std::string sql, std::vector<std::vector<Value>> lists) {
  const auto guard = co_await enter();
  const StatementPtr statement = session_.statement(sql);
  std::int64_t changes = 0;
  for (auto next = lists.begin(); next != lists.end();) {
    std::vector<Statement> batch;
    while (next != lists.end() && batch.size() < kMaxListsPerBatch) batch.push_back({sql, std::move(*next++)});
    const std::vector<StatementResult> results = co_await observe(&statement->text, execute_all(batch));
    for (const StatementResult& result : results) changes += result.changes;
  }
  co_return changes;
}

Task<> MysqlTurn::run_script(std::string sql) {
  const auto guard = co_await enter();
  std::vector<std::string> statements = split_statements(sql);
  for (std::string& statement : statements) {
    const StatementText text = scan_statement(statement);
    if (const Result<> admitted = admit(text); !admitted) co_await record_failure(admitted.error());
    co_await observe(&text, watched(text, send_script_part(&text, std::move(statement))));
  }
}

Task<std::int64_t> MysqlTurn::copy_rows(std::string target, std::vector<std::vector<Value>> rows) {
  std::string marks;
  for (std::size_t i = 0; i < rows[0].size(); ++i) marks += i == 0 ? "?" : ",?";
  std::int64_t changes = 0;
  for (auto row = rows.begin(); row != rows.end();) {
    std::string sql = fmt::format("insert into {} values ", target);
    std::vector<Value> arguments;
    for (std::size_t bytes = 0; row != rows.end() && arguments.size() < kMaxCopiedValues && bytes < kMaxCopiedBytes;
         ++row) {
      sql += fmt::format("({}),", marks);
      bytes += size_in_memory(*row);
      std::ranges::move(*row, std::back_inserter(arguments));
    }
    sql.pop_back();
    const Answer answer = co_await run(std::move(sql), std::move(arguments), std::nullopt);
    changes += answer.changes;
  }
  co_return changes;
}

Task<std::int64_t> MysqlTurn::copy_in(std::string, CopySource) { co_return needs_postgres("COPY", "MySQL"); }
Task<std::int64_t> MysqlTurn::copy_out(std::string, CopySink) { co_return needs_postgres("COPY", "MySQL"); }

Task<> MysqlTurn::lock(std::string name) {
  const auto guard = co_await enter();
  co_await observe(&kLock, session_.lock(std::move(name), timeout_));
}

// A savepoint replaces an earlier one of the same name, so each level has its own, and none needs a release.
Task<> MysqlTurn::begin_savepoint() {
  const auto guard = co_await enter();
  co_await observe(&kSavepoint, execute_text(fmt::format("savepoint nested_{}", savepoints_)));
  ++savepoints_;
}

Task<> MysqlTurn::end_savepoint(bool succeeded) {
  const auto guard = co_await one_at_a_time_.lock();
  --savepoints_;
  Result<> intact = check_session();
  // A body that has swallowed an error is undone too.
  if ((!succeeded || !intact) && retry_reason_ == RetryReason::kNone && !session_.busy()) {
    if (Result<> attached = session_.attach(); !attached) co_await record_failure(attached.error());
    failure_.reset();
    co_await observe(&kSavepoint, execute_text(fmt::format("rollback to nested_{}", savepoints_)));
  }
  co_await std::move(intact);
}

Task<> MysqlTurn::finish(bool succeeded) {
  Result<> done;
  if (succeeded) done = check_session();
  if (succeeded && done && begun_) {
    sent_commit_ = !options_.read_only;
    done = co_await observe(&kCommit, session_.end_transaction("commit", timeout_)).result();
  }
  // Waiting for the rollback releases the locks before the caller continues. In all other cases the pool recovers.
  if (!session_.busy() && session_.in_transaction() && session_.attach()) {
    (void)co_await session_.end_transaction("rollback", database_.postgres.connect_timeout).result();
  }
  co_await std::move(done);
}

}  // namespace skerry::sql::internal::mysql
