// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/database.h"

#include "skerry/sql/backend/binding.h"
#include "skerry/sql/backend/error_marks.h"
#include "skerry/sql/backend/linked_mysql.h"
#include "skerry/sql/backend/lists.h"
#include "skerry/sql/backend/simulated_servers.h"
#include "skerry/sql/backend/slow_query.h"
#include "skerry/sql/migration/ledger.h"
#include "skerry/sql/migration/migrator.h"
#include "skerry/sql/postgres/postgres_backend.h"
#include "skerry/sql/sqlite/sqlite_backend.h"

namespace skerry::sql {
namespace {

using internal::SlowQuery;

constexpr std::chrono::hours kSchemaChangeTimeout{1};

template <class T>
Task<T> refused(Error error) {
  co_return co_await Result<T>(fail(std::move(error).as_server_fault()));
}

template <class T = void>
Task<T> not_connected() {
  return refused<T>(Error::internal("the database is not open yet; use it after Database::connect()"));
}

// No request has a part in this work, so every failure is the server's.
template <class F>
Task<> set_up(F work) {
  co_await internal::with_marks(work(), internal::marked_as_fault);
}

bool names_server(const DatabaseOptions& options) {
  return engine_of(options.url) != Engine::kSqlite ||
         (options.url == internal::kStandInUrl && internal::simulated_servers() != nullptr);
}

void settle_url(DatabaseOptions& options) {
  if (options.url.empty()) options.url = options.path;
  if (internal::SimulatedServers* servers = internal::simulated_servers(); servers != nullptr && names_server(options))
    servers->redirect(options);
}

// Sets `replicas` unless it is null.
Task<std::unique_ptr<internal::Backend>> open_backends(DatabaseOptions options,
                                                       std::unique_ptr<internal::Backend>* replicas) {
  const Engine engine = engine_of(options.url);
  if (!names_server(options)) co_return co_await internal::open_sqlite(std::move(options));
  if (engine == Engine::kSqlite)
    co_return co_await internal::simulated_servers()->open_stand_in(std::move(options), replicas);
  auto open_primary = internal::postgres::open_primary;
  auto open_replicas = internal::postgres::open_replicas;
  if (engine == Engine::kMysql) {
    if (&internal::skerry_mysql_engine == nullptr)
      co_return Error::invalid_argument("this program was built without MySQL; link it with skerry::sql_mysql");
    open_primary = internal::skerry_mysql_engine()->open_primary;
    open_replicas = internal::skerry_mysql_engine()->open_replicas;
  }
  if (replicas != nullptr) *replicas = co_await open_replicas(options);
  co_return co_await open_primary(std::move(options));
}

}  // namespace

Database::Database(DatabaseOptions options) : Executor(engine_of(options.url)), options_(std::move(options)) {}
Database::~Database() = default;

std::unique_ptr<Database> Database::create(DatabaseOptions options) {
  settle_url(options);
  std::unique_ptr<Database> database(new Database(options));
  if (names_server(options) && !options.postgres.replica_url.empty()) {
    database->replica_ = std::unique_ptr<Database>(new Database(std::move(options)));
  }
  return database;
}

Task<> Database::connect() {
  return set_up([this]() -> Task<> {
    if (backend_) co_return;
    backend_ = co_await open_backends(options_, replica_ ? &replica_->backend_ : nullptr);
  });
}

Task<> Database::reconfigure(DatabaseOptions options) {
  return set_up([this, options = std::move(options)]() mutable -> Task<> {
    settle_url(options);
    const bool has_server = names_server(options);
    if (engine_of(options.url) != engine() || (has_server && options.postgres.replica_url.empty() != !replica_)) {
      co_await Error::invalid_argument("the engine and the use of replicas cannot change without a restart");
    }
    if (options.postgres.max_connections == 0) co_await Error::invalid_argument("max_connections must be at least 1");
    // The credentials that the program was started with may have expired before it could connect.
    if (!backend_ && has_server) {
      backend_ = co_await open_backends(std::move(options), replica_ ? &replica_->backend_ : nullptr);
      co_return;
    }
    if (!backend_) co_return co_await not_connected();
    const std::function<void()> apply = co_await backend_->prepare_options(options);
    if (replica_) (co_await replica_->backend_->prepare_options(std::move(options)))();
    apply();
  });
}

Task<std::unique_ptr<Database>> Database::open(DatabaseOptions options) {
  auto database = create(std::move(options));
  co_await database->connect();
  co_return std::move(database);
}

DatabaseStats Database::stats() const { return backend_ ? backend_->stats() : DatabaseStats(); }

Task<std::vector<Row>> Database::fetch(internal::Call call, internal::RowCheck check) {
  if (!backend_) return not_connected<std::vector<Row>>();
  SlowQuery slow(engine(), options_.slow_query_threshold, call.sql);
  if (Result<> bound = internal::bind_call(engine(), call); !bound) return refused<std::vector<Row>>(bound.error());
  return SlowQuery::watch(std::move(slow), internal::with_marks(backend_->fetch(std::move(call), check)));
}

Task<internal::Answer> Database::write(internal::Call call) {
  if (!backend_) return not_connected<internal::Answer>();
  SlowQuery slow(engine(), options_.slow_query_threshold, call.sql);
  if (Result<> bound = internal::bind_call(engine(), call); !bound) return refused<internal::Answer>(bound.error());
  return SlowQuery::watch(std::move(slow), internal::with_marks(backend_->write(std::move(call))));
}

Task<> Database::stream_rows(internal::Call call, internal::RowSink consume) {
  if (!backend_) co_return co_await not_connected();
  SlowQuery slow(engine(), options_.slow_query_threshold, call.sql);
  co_await internal::bind_call(engine(), call);
  internal::CallbackErrors errors;
  co_await errors.mark_others(SlowQuery::watch_stream(
      std::move(slow), [&](internal::RowSink sink) { return backend_->stream(std::move(call), std::move(sink)); },
      [&](Row row) { return errors.watch(consume(std::move(row))); }));
}

Task<std::vector<StatementResult>> Database::batch(std::vector<Statement> statements) {
  return batch({}, std::move(statements));
}

Task<std::vector<StatementResult>> Database::batch(TransactionOptions options, std::vector<Statement> statements) {
  if (!backend_) return not_connected<std::vector<StatementResult>>();
  SlowQuery slow(engine(), options_.slow_query_threshold, statements);
  if (Result<> bound = internal::bind_lists(engine(), statements); !bound)
    return refused<std::vector<StatementResult>>(bound.error());
  return SlowQuery::watch(std::move(slow),
                          internal::with_marks(backend_->batch(std::move(options), std::move(statements))));
}

Task<> Database::run_transaction(TransactionOptions options, internal::TransactionBody body) {
  if (!backend_) co_return co_await not_connected();
  internal::CallbackErrors errors;
  co_await errors.mark_others(backend_->transaction(std::move(options), [&](Transaction& tx) {
    tx.slow_query_threshold_ = options_.slow_query_threshold;
    return errors.watch(body(tx));
  }));
}

Task<std::unique_ptr<Listener>> Database::listen(std::vector<std::string> channels) {
  if (!backend_) return not_connected<std::unique_ptr<Listener>>();
  return internal::with_marks(backend_->listen(std::move(channels)), internal::marked_as_fault);
}

TransactionOptions Database::schema_change() {
  return {.lock = kSchemaLock, .statement_timeout = kSchemaChangeTimeout};
}

// Without the lock, so that an instance can restart while a newer one runs a long migration.
Task<bool> Database::run_fill(std::string name, std::move_only_function<Task<>(Transaction&)> body) {
  const Result<bool> has_fills = co_await internal::has_own_table(*this, "skerry_fills").result();
  if (has_fills.value_or(false)) {
    const auto filled = co_await one("select 1 from skerry_fills where name = ?", name).result();
    if (filled && filled->has_value()) co_return false;
  }
  // The transaction waits longer for a busy database than these reads, and reports a fault that lasts.
  co_return co_await transaction(schema_change(), [&](Transaction& tx) -> Task<bool> {
    const bool first = co_await claim_fill(tx, name);
    if (!first) co_return false;
    co_await body(tx);
    co_await complete_fill(tx, name);
    co_return true;
  });
}

Task<bool> Database::claim_fill(Transaction& tx, std::string name) {
  if (tx.engine() == Engine::kMysql) {
    co_await internal::create_own_table(tx, "skerry_fills",
                                        "name varbinary(3072) primary key, filled_at text not null");
    const auto filled = co_await tx.one("select 1 from skerry_fills where name = ?", std::move(name));
    co_return !filled;
  }
  co_await internal::create_own_table(tx, "skerry_fills", "name text primary key, filled_at text not null");
  const auto inserted = co_await tx.execute(
      "insert into skerry_fills values (?, current_timestamp) on conflict do nothing", std::move(name));
  co_return inserted == 1;
}

// On MySQL, DDL in the body would commit an earlier record, and a crash would then leave the fill half done for ever.
Task<> Database::complete_fill(Transaction& tx, std::string name) {
  if (tx.engine() == Engine::kMysql)
    co_await tx.execute("insert into skerry_fills values (?, utc_timestamp)", std::move(name));
}

Task<> Database::migrate(std::vector<Migration> steps) {
  return migrate(MigrationSet::from_files({}).after(std::move(steps)));
}

Task<> Database::migrate(MigrationSet migrations) {
  if (!backend_) co_return co_await not_connected();
  internal::Migrator migrator(*this, std::move(migrations), options_.strict);
  co_await internal::with_marks(migrator.migrate(*backend_), internal::marked_as_fault);
}

Task<std::vector<MigrationStatus>> Database::migration_status(MigrationSet migrations) {
  internal::Migrator migrator(*this, std::move(migrations), options_.strict);
  co_return co_await internal::with_marks(migrator.status(), internal::marked_as_fault);
}

Task<> Database::baseline(MigrationSet migrations, std::string version) {
  internal::Migrator migrator(*this, std::move(migrations), options_.strict);
  co_await internal::with_marks(migrator.baseline(std::move(version)), internal::marked_as_fault);
}

}  // namespace skerry::sql
