// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/sqlite/sqlite_backend.h"

#include <algorithm>

#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/base/check.h"
#include "skerry/base/clock.h"
#include "skerry/sql/backend/tokens.h"
#include "skerry/sql/internal/sqlite_path.h"
#include "skerry/sql/sqlite/error.h"
#include "skerry/sql/sqlite/pool.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal {
namespace {

constexpr std::chrono::milliseconds kSchemaLockPause{20};

class SqliteBackend final : public Backend {
 public:
  SqliteBackend(DatabaseOptions options, std::unique_ptr<Connection> writer)
      : pool_(std::move(options), std::move(writer)) {}

  // Tries a reader first, so reads pay nothing extra and SQLite decides what counts as a write.
  Task<std::vector<Row>> fetch(Call call, RowCheck check) override {
    Answer answer{{}, true};
    if (!is_vacuum(call)) answer = co_await pool_.read(&call);
    if (answer.needs_writer) answer = co_await write_checked(std::move(call), check);
    co_return std::move(answer.rows);
  }

  Task<Answer> write(Call call) override { return write_checked(std::move(call), nullptr); }

  Task<> stream(Call call, RowSink consume) override { return pool_.stream(std::move(call), std::move(consume)); }

  Task<std::vector<StatementResult>> batch(TransactionOptions options, std::vector<Statement> statements) override {
    if (options.read_only) {
      auto read = co_await pool_.read_all(statements);
      if (read) co_return *std::move(read);
    }
    std::vector<StatementResult> results;
    co_await run_statements(kind_of(options), [&](Writer::Turn& turn) -> Task<> {
      results = co_await turn.run_borrowed_batch(statements);
    });
    co_return results;
  }

  Task<> transaction(TransactionOptions options, TransactionBody body) override {
    if (kind_of(options) == TransactionKind::kExclusive) {
      co_return co_await change_schema(std::move(body), options.statement_timeout.value_or(std::chrono::seconds(0)));
    }
    Writer::Turn turn(pool_.writer(), TransactionKind::kShared, co_await pool_.writer().wait_for_turn());
    co_await turn.run_body(std::move(body));
  }

  Task<> without_transaction(std::chrono::milliseconds, TransactionBody) override {
    co_await needs_postgres("server session");
  }

  Task<std::unique_ptr<Listener>> listen(std::vector<std::string>) override { co_return needs_postgres("LISTEN"); }

  Task<std::function<void()>> prepare_options(DatabaseOptions) override { co_return needs_postgres("reconfigure()"); }

  DatabaseStats stats() const override {
    return {
        .transactions = pool_.writer().transactions(), .commits = pool_.writer().commits(), .at_once = pool_.at_once()};
  }

 private:
  static TransactionKind kind_of(const TransactionOptions& options) {
    return options.lock == kSchemaLock ? TransactionKind::kExclusive : TransactionKind::kShared;
  }

  // Instances that start together wait for each other's migrations, which may take much longer than busy_limit.
  Task<> change_schema(TransactionBody body, std::chrono::milliseconds lock_timeout) {
    const auto end = steady_now() + lock_timeout;
    for (bool first = true;; first = false) {
      bool locked = false;
      const Result<> done = co_await try_schema_change(body, locked).result();
      if (done) co_return;
      if (locked || done.error().code() != Code::kUnavailable || steady_now() >= end) co_await done.error();
      if (first) log::warning("a migration or fill waits for another process that has locked the SQLite file");
      co_await sleep(kSchemaLockPause);
    }
  }

  Task<> try_schema_change(TransactionBody& body, bool& locked) {
    Writer::Turn turn(pool_.writer(), TransactionKind::kExclusive, co_await pool_.writer().wait_for_turn());
    co_await turn.run_body([&](Transaction& tx) -> Task<> {
      co_await turn.run_script("");  // begins the transaction
      locked = true;
      co_await body(tx);
    });
  }

  // When one write does not fit on the disk, SQLite may undo its whole group. Unlike the body of a transaction, plain
  // statements can run again.
  template <class F>
  Task<> run_statements(TransactionKind kind, F run) {
    for (;; kind = TransactionKind::kAlone) {
      Writer::Turn turn(pool_.writer(), kind, co_await pool_.writer().wait_for_turn());
      const Result<> done = co_await turn.run_body([&](Transaction&) { return run(turn); }).result();
      if (done) co_return;
      if (!turn.failed_with_group()) co_await done.error();
    }
  }

  static bool is_vacuum(const Call& call) { return starts_with_keyword(call.sql, Engine::kSqlite, "VACUUM"); }

  Task<Answer> vacuum(Call call) {
    const bool copies =
        std::ranges::any_of(tokenize(call.sql, Engine::kSqlite), [](const Token& token) { return token.is({"INTO"}); });
    return copies ? pool_.vacuum_into(std::move(call)) : pool_.writer().vacuum(std::move(call));
  }

  Task<Answer> write_checked(Call call, RowCheck check) {
    if (is_vacuum(call)) co_return co_await vacuum(std::move(call));
    Answer answer;
    // Only a write that shares no commit can be interrupted.
    const TransactionKind kind = call.timeout ? TransactionKind::kAlone : TransactionKind::kShared;
    co_await run_statements(kind, [&](Writer::Turn& turn) -> Task<> {
      answer = co_await turn.run_borrowed(call.sql, call.arguments, call.timeout);
      if (turn.has_foreign_keys_off()) {
        log::warning(
            "foreign keys stay on, because the pragma lasts only for its own transaction; put it into the migration or "
            "the transaction that needs it");
      }
      if (check != nullptr) co_await check(answer.rows);
    });
    co_return answer;
  }

  Pool pool_;
};

}  // namespace

Task<std::unique_ptr<Backend>> open_sqlite(DatabaseOptions options) {
  SKERRY_CHECK(options.max_readers > 0, "DatabaseOptions::max_readers must be at least 1");
  options.path = co_await sqlite_path(options.url);
  auto writer =
      co_await blocking([wanted = Pool::connection_options(options, false)] { return Connection::open(wanted); });
  co_return std::make_unique<SqliteBackend>(std::move(options), std::move(writer));
}

}  // namespace skerry::sql::internal
