// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/servers/stand_in.h"

#include <map>
#include <utility>

#include "platform/simulator_engine/servers/postgres_request.h"
#include "platform/simulator_engine/watch/sql_watch.h"
#include "skerry/async/sleep.h"
#include "skerry/sim/internal/controls.h"
#include "skerry/sql/pool/pooled_turn.h"
#include "skerry/sql/sqlite/sqlite_backend.h"

namespace skerry::platform::simulator {
namespace {

using sql::internal::Answer;
using sql::internal::Backend;
using sql::internal::Call;
using sql::internal::RowSink;
using sql::internal::TransactionBody;
using WrittenTables = std::vector<std::pair<std::string, telemetry::TraceId>>;

constexpr Millis kStandInRetryDelay{100};
// As in the pool of a real server.
constexpr int kMaxReconnects = 2;

struct ServerLink {
  Node* node = Stage::current_node();
  const Node* server;

  bool is_up() const { return reaches(*node, *server) && !sim::Controls::is_cut(*server->host, *node->host); }
};

Error lost_connection() {
  return Error::unavailable("lost the connection to the database").with_detail("sqlstate", "08006");
}

void note_written_table(std::string_view sql, WrittenTables& tables) {
  const pg::StatementText& text = statement_of(sql)->text;
  if (text.kind == pg::StatementKind::kWrite || text.operation == "REPLACE")
    tables.emplace_back(table_of(sql, true), telemetry::current_span().trace_id);
}

/// Returns the fault that is left to carry out.
Task<std::optional<FaultKind>> approach_commit(Node* node, WrittenTables tables) {
  std::optional<Fault> fault;
  pass_commit({node, kCommittingMoment, {}, "as it committed to", {}, &fault}, tables);
  if (fault && fault->kind == FaultKind::kSlowCommit) co_await sleep(Millis(std::exchange(fault, {})->ms));
  co_return fault.transform([](const Fault& one) { return one.kind; });
}

/// One attempt at a transaction, inside one of SQLite.
class StandInTurn final : public sql::internal::TransactionTurn {
 public:
  explicit StandInTurn(ServerLink link) : TransactionTurn(sql::Engine::kSqlite), link_(link) {}

  Task<> attempt(sql::Transaction* real, TransactionBody* body) {
    real_ = &turn_of(*real);
    sql::Transaction tx(sql::Engine::kSqlite, *this);
    co_await (*body)(tx);
    co_await check_intact();
    fault_ = co_await approach_commit(link_.node, std::move(tables_));
    if (fault_ == FaultKind::kConflict)
      co_await Error::aborted("could not serialize access (SQLSTATE 40001)").with_detail("sqlstate", "40001");
    if (fault_ == FaultKind::kLostCommit) co_await sql::internal::unknown_outcome(lost_connection());
    if (!fault_) move_commit_calls(tx, *real);
  }
  bool is_lost() const { return is_lost_; }
  std::optional<FaultKind> fault() const { return fault_; }

  Task<Answer> run(std::string sql, std::vector<sql::Value> arguments, sql::internal::CallTimeout timeout) override {
    note_written_table(sql, tables_);
    return watch(real_->run(std::move(sql), std::move(arguments), timeout));
  }
  // An error may be that of `consume`.
  Task<> stream(Call call, RowSink consume) override {
    co_await check_intact();
    co_await real_->stream(std::move(call), std::move(consume));
  }
  Task<sql::internal::StatementShape> prepare(std::string, std::vector<sql::Value>) override {
    co_return Error::unimplemented("a simulation does not check statements");
  }
  Task<std::vector<sql::StatementResult>> run_batch(std::vector<sql::Statement> statements) override {
    for (const sql::Statement& statement : statements) note_written_table(statement.sql, tables_);
    return watch(real_->run_batch(std::move(statements)));
  }
  Task<std::int64_t> run_each(std::string sql, std::vector<std::vector<sql::Value>> lists) override {
    note_written_table(sql, tables_);
    return watch(real_->run_each(std::move(sql), std::move(lists)));
  }
  Task<> run_script(std::string sql) override { return watch(real_->run_script(std::move(sql))); }
  Task<> begin_savepoint() override { return watch(real_->begin_savepoint()); }
  Task<> end_savepoint(bool succeeded) override {
    Result<> intact = check_intact();
    if (!is_lost_) failure_.reset();
    co_await real_->end_savepoint(succeeded && intact);
    co_await std::move(intact);
  }
  Task<> lock(std::string name) override { return watch(real_->lock(std::move(name))); }
  Task<std::int64_t> copy_rows(std::string target, std::vector<std::vector<sql::Value>> rows) override {
    note_written_table("insert into " + target, tables_);
    return watch(real_->copy_rows(std::move(target), std::move(rows)));
  }
  Task<std::int64_t> copy_in(std::string sql, sql::internal::CopySource read) override {
    return real_->copy_in(std::move(sql), std::move(read));
  }
  Task<std::int64_t> copy_out(std::string sql, sql::internal::CopySink consume) override {
    return real_->copy_out(std::move(sql), std::move(consume));
  }
  Task<> finish(bool) override { co_return; }

 private:
  Result<> check_intact() {
    if (failure_) return fail(Error(*failure_).annotate("an earlier statement failed the transaction"));
    if (link_.is_up()) return {};
    is_lost_ = true;
    return fail(failure_.emplace(lost_connection()));
  }

  template <class T>
  Task<T> watch(Task<T> call) {
    co_await check_intact();
    Result<T> result = co_await call.result();
    if (!result) failure_ = result.error();
    co_return co_await std::move(result);
  }

  const ServerLink link_;
  TransactionTurn* real_ = nullptr;
  WrittenTables tables_;
  std::optional<Error> failure_;
  std::optional<FaultKind> fault_;
  bool is_lost_ = false;
};

class StandIn final : public Backend {
 public:
  StandIn(const Node* server, sql::DatabaseOptions options, std::function<std::string()> replica_file)
      : link_{.server = server}, options_(std::move(options)), replica_file_(std::move(replica_file)) {}

  Task<Backend*> reach() {
    const Instant deadline = steady_now() + options_.postgres.acquire_timeout;
    for (; !link_.is_up(); co_await sleep(kStandInRetryDelay)) {
      if (steady_now() >= deadline) co_await Error::unavailable("the database server accepts no connection");
    }
    sql::DatabaseOptions own = options_;
    if (replica_file_) own.url = replica_file_();
    const std::string file = own.url;
    if (!files_.contains(file)) files_.try_emplace(file, co_await sql::internal::open_sqlite(std::move(own)));
    co_return files_.at(file).get();
  }

  Task<std::vector<sql::Row>> fetch(Call call, sql::internal::RowCheck check) override {
    WrittenTables tables;
    note_written_table(call.sql, tables);
    Backend* real = co_await reach();
    co_return co_await commit_alone(std::move(tables), real->fetch(std::move(call), check));
  }
  Task<Answer> write(Call call) override {
    WrittenTables tables;
    note_written_table(call.sql, tables);
    Backend* real = co_await reach();
    co_return co_await commit_alone(std::move(tables), real->write(std::move(call)));
  }
  Task<> stream(Call call, RowSink consume) override {
    Backend* real = co_await reach();
    co_await real->stream(std::move(call), std::move(consume));
  }
  Task<std::vector<sql::StatementResult>> batch(sql::TransactionOptions options,
                                                std::vector<sql::Statement> statements) override {
    WrittenTables tables;
    for (const sql::Statement& statement : statements) note_written_table(statement.sql, tables);
    Backend* real = co_await reach();
    co_return co_await commit_alone(std::move(tables), real->batch(std::move(options), std::move(statements)));
  }

  Task<> transaction(sql::TransactionOptions options, TransactionBody body) override {
    for (int attempts = 1, reconnects = 0;; ++attempts) {
      Backend* real = co_await reach();
      // The library migrates SQLite in SQLite's own ways.
      if (options.lock == sql::kSchemaLock) co_return co_await real->transaction(options, std::move(body));
      StandInTurn turn(link_);
      Result<> done =
          co_await real->transaction(options, [&](sql::Transaction& tx) { return turn.attempt(&tx, &body); }).result();
      if (done && turn.fault() == FaultKind::kUnknownCommit) co_await sql::internal::unknown_outcome(lost_connection());
      const bool runs_again =
          turn.fault() == FaultKind::kConflict || (turn.is_lost() && ++reconnects <= kMaxReconnects);
      if (done || !runs_again || attempts >= options.attempts) co_return co_await std::move(done);
    }
  }

  Task<> without_transaction(std::chrono::milliseconds timeout, TransactionBody body) override {
    Backend* real = co_await reach();
    co_await real->without_transaction(timeout, std::move(body));
  }
  Task<std::unique_ptr<sql::Listener>> listen(std::vector<std::string> channels) override {
    Backend* real = co_await reach();
    co_return co_await real->listen(std::move(channels));
  }
  sql::DatabaseStats stats() const override {
    return files_.empty() ? sql::DatabaseStats() : files_.begin()->second->stats();
  }
  Task<std::function<void()>> prepare_options(sql::DatabaseOptions) override {
    co_return std::function<void()>([] {
      Stage::current()->remark("New options of a database had no effect on the SQLite that stood in for it.");
    });
  }

 private:
  // The library would repeat such a call after a conflict, and nobody would notice.
  template <class T>
  Task<T> commit_alone(WrittenTables tables, Task<T> call) {
    if (tables.empty()) co_return co_await std::move(call);
    if (replica_file_) co_await Error::internal("cannot write in a read-only transaction (SQLSTATE 25006)");
    const std::optional<FaultKind> fault = co_await approach_commit(link_.node, std::move(tables));
    if (fault != FaultKind::kLostCommit) {
      T result = co_await std::move(call);
      if (fault != FaultKind::kUnknownCommit) co_return std::move(result);
    }
    co_return sql::internal::unknown_outcome(lost_connection());
  }

  const ServerLink link_;
  const sql::DatabaseOptions options_;
  const std::function<std::string()> replica_file_;
  std::map<std::string, std::unique_ptr<Backend>> files_;
};

}  // namespace

Task<std::unique_ptr<Backend>> open_stand_in(const Node* server, sql::DatabaseOptions options,
                                             std::function<std::string()> replica_file) {
  const bool is_replica = replica_file != nullptr;
  auto backend = std::make_unique<StandIn>(server, std::move(options), std::move(replica_file));
  if (!is_replica) co_await backend->reach();
  co_return std::move(backend);
}

}  // namespace skerry::platform::simulator
