// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/postgres_turn.h"

#include <algorithm>
#include <array>

#include "skerry/base/encoding.h"
#include "skerry/sql/backend/binding.h"
#include "skerry/sql/backend/hazard.h"
#include "skerry/sql/backend/streams.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/backend/typed_value.h"
#include "skerry/sql/postgres/error.h"

namespace skerry::sql::internal::postgres {
namespace {

// These bound the session's buffers and the time for which a bulk call holds its worker.
constexpr std::size_t kMaxListsPerExchange = 1'000;
constexpr std::size_t kCopyChunkBytes = 64 * 1024;

constexpr std::string_view kLockSql =
    "select pg_advisory_xact_lock(hashtextextended(concat(current_schema(), ':', ?::text), 0))";

// Indexed by Isolation, then by read_only.
constexpr std::array<std::array<std::string_view, 2>, 3> kBeginSql{{
    {"begin isolation level read committed", "begin isolation level read committed read only"},
    {"begin isolation level repeatable read", "begin isolation level repeatable read read only"},
    {"begin isolation level serializable", "begin isolation level serializable read only"},
}};

const StatementText kBatchText{.operation = "BATCH", .summary = "BATCH"};

Result<> check_allowed(const StatementText& text) {
  if (text.sql.contains('\0')) return fail(Error::internal("the SQL text contains a NUL character"));
  if (text.kind != StatementKind::kControl) return {};
  return fail(
      Error::internal("SQL must not control transactions or the session; use transaction(), savepoint() or listen()"));
}

ColumnSort sort_of_type(unsigned oid) {
  switch (TypeOid{oid}) {
    using enum TypeOid;
    case kBool:
    case kInt2:
    case kInt4:
    case kInt8:
      return ColumnSort::kInteger;
    case kFloat4:
    case kFloat8:
      return ColumnSort::kReal;
    case kNumeric:
      return ColumnSort::kNumeric;
    case kText:
    case kVarchar:
    case kChar:
      return ColumnSort::kText;
    case kBytea:
      return ColumnSort::kBytes;
    case kUuid:
      return ColumnSort::kUuid;
    case kDate:
    case kTimestamp:
    case kTimestampTz:
      return ColumnSort::kMoment;
    case kTime:
    case kInterval:
      return ColumnSort::kSpan;
    default:
      return ColumnSort::kUnknown;
  }
}

bool needs_own_transactions(const Error& error) { return error.detail("sqlstate") == "2D000"; }

// No default of a server is weaker than read committed.
bool needs_settings(const DatabaseOptions& database, const TransactionOptions& options) {
  return !database.schema.empty() || options.isolation != Isolation::kReadCommitted;
}

}  // namespace

Error PostgresTurn::record_failure(Error error) {
  if (session_.busy() && sent_commit_) {
    error = unknown_outcome(std::move(error));
  } else if (session_.lost()) {
    // Outside a transaction, even a SELECT may have called a function that writes.
    if (begun_ || is_describing_ || !session_.busy()) retry_reason_ = RetryReason::kLostConnection;
  } else if (is_conflict(error)) {
    retry_reason_ = RetryReason::kConflict;
  } else if (session_.has_stale_statements() && repeatable_ && options_.attempts > 1) {
    // Only a suspicion. If no retry can follow, a savepoint must still be able to undo the error.
    retry_reason_ = RetryReason::kStaleStatement;
  } else if (error.detail("sqlstate") == "25006" && !options_.read_only) {
    session_.retire();  // the server has been demoted
    retry_reason_ = RetryReason::kReadOnlyServer;
  }
  failure_ = error;
  return error;
}

Task<> PostgresTurn::exchange(const StatementText* text, CallTimeout timeout) {
  return observe(text, session_.exchange(timeout.value_or(*options_.statement_timeout)));
}

Task<Mutex::Guard> PostgresTurn::enter() {
  Mutex::Guard guard = co_await one_at_a_time_.lock();
  co_await prepare_session();
  co_return std::move(guard);
}

Task<> PostgresTurn::prepare_session() {
  co_await check_intact();
  Result<> ready = session_.attach();
  if (ready && session_.needs_reset()) ready = co_await session_.reset_statements(*options_.statement_timeout).result();
  if (!ready) co_await record_failure(ready.error());
}

Result<CachedStatement*> PostgresTurn::user_statement(std::string_view sql) {
  CachedStatement& statement = session_.statement(sql);
  if (Result<> allowed = check_allowed(statement.text); !allowed) return fail(std::move(allowed));
  if (statement.text.operation.empty()) return fail(Error::internal("expected exactly one SQL statement"));
  if (statement.text.kind == StatementKind::kCopy)
    return fail(Error::internal("use Transaction::copy_in() or copy_out() for COPY"));
  if (statement.text.operation == "ALTER" || statement.text.operation == "DROP") session_.invalidate_statements();
  note_changes(statement.text);
  return &statement;
}

void PostgresTurn::note_changes(const StatementText& text) {
  if (!text.changes_settings) return;
  has_changed_session_ = true;
  session_.retire();
}

// A pooler keeps the server's session when this connection closes, and lends it out as soon as the exchange has ended.
void PostgresTurn::add_clean_up() {
  if (!has_changed_session_ || session_.keeps_state()) return;
  for (const char* sql : {"set session authorization default", "reset all", "close all", "discard temp"})
    session_.add(sql);
}

void PostgresTurn::add_begin() {
  if (std::exchange(begun_, true)) return;
  session_.add(kBeginSql[std::to_underlying(*options_.isolation)][options_.read_only ? 1 : 0]);
  session_.add_local_settings();
  if (options_.lock.empty()) return;
  lock_key_ = hex_encode(options_.lock);
  session_.add(kLockSql, {&lock_key_, 1});
}

// Only a failure gets a span, which stands for that of the statement.
Task<> PostgresTurn::learn_types(CachedStatement* statement, std::span<const Value> arguments, CallTimeout timeout) {
  if (!Session::needs_types(*statement, arguments)) co_return;
  interrupted_ = is_describing_ = true;
  const Result<> learned =
      co_await session_.learn_types(statement, arguments, timeout.value_or(*options_.statement_timeout)).result();
  if (!learned) co_await observe(&statement->text, [](Error error) -> Task<> { co_await error; }(learned.error()));
  interrupted_ = is_describing_ = false;
}

void PostgresTurn::add_commit() {
  session_.add("commit");
  add_clean_up();
  sent_commit_ = !options_.read_only;
}

// Only the server knows whether a procedure commits. In a transaction, it refuses that, and nothing has happened.
Task<> PostgresTurn::run_single(const Call* call, RowCheck check, Answer* result) {
  Result<> done = co_await run_alone(call, check, result).result();
  if (done || !is_program_ || !needs_own_transactions(done.error())) co_return co_await std::move(done);
  sent_commit_ = false;
  if (session_.in_transaction())
    co_await record_failure(
        Error::unavailable("the connection to PostgreSQL failed before a procedure could commit; try again"));
  // A setting for the whole session would reach the pooler's other clients.
  if (!session_.keeps_state() && needs_settings(database_, options_) &&
      (database_.strict || !std::exchange(session_.statement(call->sql).has_warned, true))) {
    co_await report_hazard(database_.strict,
                           "behind a pooler, a procedure loses the service's schema and isolation level when it "
                           "commits; remove its commit, or connect to the server directly");
  }
  failure_.reset();
  co_await run_committing_program(call, result);
}

Task<> PostgresTurn::run_committing_program(const Call* call, StatementResult* result) {
  // Indexed by Isolation.
  constexpr std::array kLevels{"read committed", "repeatable read", "serializable"};
  const char* level = kLevels[std::to_underlying(*options_.isolation)];
  sent_commit_ = true;
  begun_ = repeatable_ = false;
  bool has_setting = session_.keeps_state();
  const Defer protect_others([&] {
    if (has_setting) session_.retire();
  });
  if (has_setting) {
    co_await session_.run_simple(fmt::format("set default_transaction_isolation = '{}'", level),
                                 *options_.statement_timeout);
  } else if (needs_settings(database_, options_)) {
    // From version 18 on, these put the call into a transaction block, where it cannot commit.
    session_.add(fmt::format("set transaction_isolation = '{}'", level));
    if (!database_.schema.empty()) session_.add_local_settings();
  }
  CachedStatement& cached = session_.statement(call->sql);
  session_.add(cached, call->arguments, result);
  add_clean_up();
  const Result<> done = co_await exchange(&cached.text, call->timeout).result();
  if (!done && is_conflict(done.error())) co_await partly_committed(done.error());
  if (!done) co_await done.error();
  if (!has_setting) co_return;
  const auto reset =
      co_await session_.run_simple("reset default_transaction_isolation", *options_.statement_timeout).result();
  has_setting = !reset;
}

Task<> PostgresTurn::run_alone(const Call* call, RowCheck check, StatementResult* result) {
  co_await prepare_session();
  co_await check_time_left(call->timeout);
  CachedStatement* cached = co_await user_statement(call->sql);
  // Asking first spares nearly every call a coroutine frame.
  if (Session::needs_types(*cached, call->arguments)) co_await learn_types(cached, call->arguments, call->timeout);
  const StatementKind kind = cached->text.kind;
  const bool reads = kind == StatementKind::kRead && check != nullptr;
  is_program_ = !options_.read_only && (cached->text.operation == "CALL" || cached->text.operation == "DO");
  if (reads || (kind == StatementKind::kUtility && !is_program_ && !options_.read_only)) {
    // A read has one snapshot at any isolation level. A utility statement may commit parts of its work.
    sent_commit_ = !reads;
    repeatable_ = reads;
    if (!database_.schema.empty()) session_.add_local_settings();
  } else {
    add_begin();
  }
  RowTaker* const taker = reads ? call->taker : nullptr;
  if (taker != nullptr) taker->restart();
  session_.add(*cached, call->arguments, result, taker);
  if (!begun_) add_clean_up();
  // With the commit on its way, a timeout would leave the outcome unknown.
  const bool commits_later = check != nullptr || call->timeout;
  if (begun_ && !commits_later) add_commit();
  commit_timeout_ = std::max(call->timeout, options_.statement_timeout);
  Result<> done = co_await exchange(&cached->text, call->timeout).result();
  if (done && begun_ && check != nullptr) done = check(result->rows);
  if (begun_ && (!done || commits_later)) co_await finish(done.has_value());
  co_await std::move(done);
}

Task<> PostgresTurn::run_without_transaction(TransactionBody body) {
  if (!session_.keeps_state()) {
    co_await Error::failed_precondition(
        "it needs a server session of its own; migrate at the server's address instead of the pooler's, or set "
        "PostgresOptions::session_state for a pooler in session mode");
  }
  session_.retire();
  autocommits_ = begun_ = true;  // no BEGIN is sent
  Transaction session(Engine::kPostgres, *this);
  co_await body(session);
}

Task<> PostgresTurn::add_batch(const std::vector<Statement>* statements, std::vector<StatementResult>* results) {
  std::vector<CachedStatement*> cached;
  cached.reserve(statements->size());
  for (const Statement& statement : *statements) cached.push_back(co_await user_statement(statement.sql));
  results->assign(statements->size(), {});
  add_begin();
  for (std::size_t i = 0; i < cached.size(); ++i) {
    const std::vector<Value>& arguments = (*statements)[i].arguments;
    co_await learn_types(cached[i], arguments);
    session_.add(*cached[i], arguments, &(*results)[i]);
  }
}

Task<> PostgresTurn::run_whole_batch(const std::vector<Statement>* statements, std::vector<StatementResult>* results) {
  co_await prepare_session();
  Result<> done = co_await add_batch(statements, results).result();
  if (done) {
    add_commit();
    done = co_await exchange(&kBatchText).result();
  }
  if (!done) co_await finish(false);
  co_await std::move(done);
}

Task<Answer> PostgresTurn::run(std::string sql, std::vector<Value> arguments, CallTimeout timeout) {
  const auto guard = co_await enter();
  CachedStatement* cached = co_await user_statement(sql);
  if (const Result<> left = check_time_left(timeout); !left) co_await record_failure(left.error());
  Answer answer;
  add_begin();
  co_await learn_types(cached, arguments, timeout);
  session_.add(*cached, arguments, &answer);
  co_await exchange(&cached->text, timeout);
  co_return answer;
}

Task<StatementShape> PostgresTurn::prepare(std::string sql, std::vector<Value> arguments) {
  const auto guard = co_await enter();
  const StatementText* text = &(co_await user_statement(sql))->text;
  co_await check_arguments(*text, arguments);
  const Session::Timeout timeout = *options_.statement_timeout;
  TypePlan plan;
  if (!type_signature(*text, arguments).empty()) {
    plan = co_await plan_types(
        text, arguments, [&](TypeList declared) { return session_.describe(text, std::move(declared), timeout); });
  }
  std::optional<ResultShape> result;
  co_await session_.describe(text, std::move(plan.declared), timeout, &result);
  StatementShape shape;
  for (std::size_t i = 0; result && i < result->columns.size(); ++i)
    shape.push_back({(*result->names)[i], sort_of_type(result->columns[i].type)});
  co_return shape;
}

// A cursor leaves the connection free for the statements of consume().
Task<> PostgresTurn::stream(Call call, RowSink consume) {
  const std::string operation = scan_statement(call.sql).operation;
  if (operation != "SELECT" && operation != "VALUES" && operation != "TABLE") co_await cannot_stream();
  const std::string cursor = fmt::format("skerry_cursor_{}", cursors_.fetch_add(1, std::memory_order_relaxed));
  co_await run(fmt::format("declare {} no scroll cursor for {}", cursor, call.sql), std::move(call.arguments),
               call.timeout);
  const auto fetch = [&](std::size_t count) {
    return run(fmt::format("fetch {} from {}", count, cursor), {}, call.timeout);
  };
  Result<> read = co_await read_cursor(fetch, std::move(consume)).result();
  const Result<Answer> closed = co_await run("close " + cursor, {}, std::nullopt).result();
  co_await std::move(read);
  if (!closed) co_await closed.error();
}

Task<std::vector<StatementResult>> PostgresTurn::run_batch(std::vector<Statement> statements) {
  const auto guard = co_await enter();
  std::vector<StatementResult> results;
  co_await add_batch(&statements, &results);
  co_await exchange(&kBatchText);
  co_return results;
}

Task<std::int64_t> PostgresTurn::run_each(std::string sql, std::vector<std::vector<Value>> lists) {
  const auto guard = co_await enter();
  CachedStatement* cached = co_await user_statement(sql);
  StatementResult total;
  for (std::size_t next = 0; next < lists.size(); total.rows.clear()) {
    add_begin();
    const std::size_t end = std::min(next + kMaxListsPerExchange, lists.size());
    for (; next < end; ++next) {
      co_await learn_types(cached, lists[next]);
      session_.add(*cached, lists[next], &total);
    }
    co_await exchange(&cached->text);
  }
  co_return total.changes;
}

Task<std::int64_t> PostgresTurn::run_simple(std::string sql, CopySource read, CopySink consume) {
  const auto guard = co_await enter();
  const StatementText text = scan_statement(sql);
  co_await check_allowed(text);
  note_changes(text);
  if (!read && !consume) session_.invalidate_statements();  // a script may change the schema
  if (!begun_) {
    add_begin();
    co_await exchange(&session_.statement("begin").text);
  }
  co_return co_await observe(
      &text, session_.run_simple(std::move(sql), *options_.statement_timeout, std::move(read), std::move(consume)));
}

Task<> PostgresTurn::run_script(std::string sql) { co_await run_simple(std::move(sql), {}, {}); }

Task<TypeList> PostgresTurn::column_types(std::string target, std::size_t count) {
  const auto guard = co_await enter();
  std::string marks = "?";
  while (--count > 0) marks += ",?";
  const StatementText text =
      scan_statement(fmt::format("insert into {} overriding system value values ({})", target, marks));
  if (!begun_) {
    add_begin();
    co_await exchange(&session_.statement("begin").text);
  }
  co_return co_await observe(&text, session_.describe(&text, {}, *options_.statement_timeout));
}

Task<std::int64_t> PostgresTurn::copy_rows(std::string target, std::vector<std::vector<Value>> rows) {
  TypeList types;
  const auto has_time = [](const Value& one) { return type_of(one).kind == Kind::kTimestamp && !is_midnight(one); };
  const auto needs_type = [&](const Value& one) {
    return has_several_forms(one) || has_time(one) || is_too_fine_for_real(one);
  };
  if (std::ranges::any_of(rows, [&](const auto& row) { return std::ranges::any_of(row, needs_type); }))
    types = co_await column_types(target, rows[0].size());
  for (std::size_t i = 0; i < types.size(); ++i) {
    if (TypeOid{types[i]} == TypeOid::kFloat4 &&
        std::ranges::any_of(rows, [&](const auto& row) { return is_too_fine_for_real(row[i]); }))
      co_return rounded_by_real(i, "copy " + target);
    if (TypeOid{types[i]} != TypeOid::kDate ||
        std::ranges::none_of(rows, [&](const auto& row) { return has_time(row[i]); }))
      continue;
    co_await report_hazard(database_.strict,
                           argument_problem(i, "is a time, of which a date column would keep only the day; pass a Date",
                                            "copy " + target));
  }
  std::size_t next = 0;
  co_return co_await run_simple(fmt::format("copy {} from stdin", target),
                                [&]() -> Task<std::string> {
                                  std::string chunk;
                                  for (; next < rows.size() && chunk.size() < kCopyChunkBytes; ++next) {
                                    const std::vector<Value> plain = wire_values(kBatchText, rows[next], types);
                                    append_copy_row(chunk, plain.empty() ? rows[next] : plain);
                                  }
                                  co_return chunk;
                                },
                                {});
}

Task<std::int64_t> PostgresTurn::copy_in(std::string sql, CopySource read) {
  co_return co_await run_simple(std::move(sql),
                                [&] {
                                  repeatable_ = false;
                                  return read();
                                },
                                {});
}

Task<std::int64_t> PostgresTurn::copy_out(std::string sql, CopySink consume) {
  co_return co_await run_simple(std::move(sql), {}, [&](std::string row) {
    repeatable_ = false;
    return consume(std::move(row));
  });
}

Task<> PostgresTurn::lock(std::string name) {
  co_await run(std::string(kLockSql), values(hex_encode(name)), std::nullopt);
}

Task<> PostgresTurn::begin_savepoint() {
  const auto guard = co_await enter();
  CachedStatement& savepoint = session_.statement("savepoint nested");
  add_begin();
  session_.add(savepoint);
  co_await exchange(&savepoint.text);
}

Task<> PostgresTurn::end_savepoint(bool succeeded) {
  const auto guard = co_await one_at_a_time_.lock();
  // A body that has swallowed an error is undone too, so that its savepoint does not hide the enclosing one.
  Result<> intact = co_await prepare_session().result();
  if (!intact && (retry_reason_ != RetryReason::kNone || session_.busy())) co_await intact.error();
  if (!succeeded || !intact) {
    if (Result<> attached = session_.attach(); !attached) co_await record_failure(attached.error());
    failure_.reset();
    session_.add("rollback to nested");
  }
  CachedStatement& release = session_.statement("release nested");
  session_.add(release);
  co_await exchange(&release.text);
  co_await std::move(intact);
}

Task<> PostgresTurn::finish(bool succeeded) {
  Result<> done;
  if (succeeded) done = co_await prepare_session().result();
  if (succeeded && done && begun_) {
    add_commit();
    done = co_await exchange(&session_.statement("commit").text, commit_timeout_).result();
  }
  // Waiting for the rollback releases the locks before the caller continues. In all other cases the pool recovers.
  if (!session_.busy() && session_.in_transaction() && session_.attach()) {
    (void)co_await session_.run_simple("rollback", database_.postgres.connect_timeout).result();
  }
  co_await std::move(done);
}

}  // namespace skerry::sql::internal::postgres
