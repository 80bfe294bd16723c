// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/database.h"

#include <boost/describe/class.hpp>

#include <algorithm>
#include <span>

#include "skerry/base/encoding.h"
#include "skerry/sql/backend/binding.h"
#include "skerry/sql/backend/error_marks.h"
#include "skerry/sql/backend/hazard.h"
#include "skerry/sql/backend/lists.h"
#include "skerry/sql/backend/slow_query.h"
#include "skerry/sql/postgres/migration_script.h"
#include "skerry/sql/postgres/postgres_backend.h"
#include "skerry/sql/sqlite/migration_script.h"
#include "skerry/sql/sqlite/sqlite_backend.h"

namespace skerry::sql {
namespace {

using internal::SlowQuery;

constexpr std::chrono::hours kSchemaChangeTimeout{1};

// The server's default search path can gain a first schema, such as one that is named after the user. A new table there
// would hide the record of what has run, so the user's table further down that path counts too.
constexpr const char* kFindOwnTable =
    "select 1 from pg_class c join pg_namespace n on n.oid = c.relnamespace "
    "where c.relname = ? and (n.nspname = current_schema() or (pg_table_is_visible(c.oid) "
    "and pg_get_userbyid(c.relowner) = current_user "
    "and (select source from pg_settings where name = 'search_path') not in ('client', 'session'))) limit 1";

// The user's records of migrations that the server's default search path does not reach.
constexpr const char* kFindHiddenRecords =
    "select relnamespace::regnamespace::text from pg_class where relname = 'skerry_migrations' and relkind = 'r' "
    "and not pg_table_is_visible(oid) and pg_get_userbyid(relowner) = current_user "
    "and has_schema_privilege(relnamespace, 'usage') "
    "and (select source from pg_settings where name = 'search_path') not in ('client', 'session')";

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

Task<> create_own_table(Transaction& tx, std::string name, std::string columns) {
  // PostgreSQL checks the CREATE privilege even if the table exists.
  if (tx.engine() == Engine::kPostgres) {
    const auto found = co_await tx.one(kFindOwnTable, name);
    if (found) co_return;
  }
  co_await tx.script(fmt::format("create table if not exists {} ({}){}", name, columns,
                                 tx.engine() == Engine::kSqlite ? " strict" : ""));
}

struct AppliedStep {
  int version = 0;
  std::string name;
  std::int64_t checksum = 0;
};
BOOST_DESCRIBE_STRUCT(AppliedStep, (), (version, name, checksum))

Result<> check_steps(const std::vector<Migration>& steps) {
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (steps[i].version <= 0) {
      return fail(Error::invalid_argument("migration {} has the invalid version {}; versions start at 1", steps[i].name,
                                          steps[i].version));
    }
    if (i > 0 && steps[i].version == steps[i - 1].version) {
      return fail(Error::invalid_argument("duplicate migration version {}", steps[i].version));
    }
  }
  return {};
}

// A new database would run the steps in another order, and may end up with other data. Precondition: they are sorted.
Task<> check_order(Transaction& tx, std::span<const Migration> steps, bool strict) {
  const Migration* pending = nullptr;
  for (const Migration& step : steps) {
    const auto applied = co_await tx.one("select 1 from skerry_migrations where version = ?", step.version);
    if (!applied && pending == nullptr) pending = &step;
    if (!applied || pending == nullptr) continue;
    co_return co_await internal::report_hazard(
        strict, fmt::format("migration {} ({}) is new, but migration {} ({}) has already been applied; give a new "
                            "migration the highest version",
                            pending->version, pending->name, step.version, step.name));
  }
}

// If the default search path has lost the service's schema, a fresh start would put empty tables in place of its data.
Task<> check_fresh_start(Transaction& tx, const Migration* first, bool strict) {
  const auto begun = co_await tx.one("select 1 from skerry_migrations limit 1");
  if (begun) co_return;
  const std::int64_t checksum = crc32c(first->postgres_script.empty() ? first->script : first->postgres_script);
  const std::vector<std::string> schemas = co_await tx.query<std::string>(kFindHiddenRecords);
  for (const std::string& schema : schemas) {
    const auto applied =
        co_await tx.one(fmt::format("select 1 from {}.skerry_migrations where version = ? and checksum = ?", schema),
                        first->version, checksum);
    if (!applied) continue;
    co_return co_await internal::report_hazard(
        strict,
        fmt::format("migration {} ({}) starts with empty tables, but has already been applied in the schema {}, "
                    "which is not on the search path; name the schema that you mean in DatabaseOptions::schema "
                    "or in the URL's search_path",
                    first->version, first->name, schema));
  }
}

Task<> apply_step(Transaction& tx, Migration step, bool strict) {
  if (tx.engine() == Engine::kPostgres && !step.postgres_script.empty()) step.script = std::move(step.postgres_script);
  const std::int64_t checksum = crc32c(step.script);
  const auto applied = co_await tx.one<AppliedStep>(
      "select version, name, checksum from skerry_migrations where version = ?", step.version);
  if (applied && applied->checksum == checksum) co_return;
  if (applied) {
    co_await Error::failed_precondition(
        "migration {} ({}) was changed after it had been applied; restore it and add a new migration", step.version,
        applied->name);
  }
  Task<> script = tx.engine() == Engine::kSqlite ? internal::run_sqlite_migration(tx, step.script, strict)
                                                 : internal::postgres::run_migration(tx, step.script);
  Result<> done = co_await script.result();
  if (!done) co_await std::move(done).error().annotate(fmt::format("migration {} ({})", step.version, step.name));
  // A migration must do the same whether or not it shares its transaction with the one before.
  if (tx.engine() == Engine::kSqlite) co_await tx.execute("pragma foreign_keys = on");
  co_await tx.execute("insert into skerry_migrations values (?, ?, ?, current_timestamp)", step.version, step.name,
                      checksum);
}

}  // namespace

Database::Database(DatabaseOptions options) : Executor(engine_of(options.url)), options_(std::move(options)) {}
Database::~Database() = default;

std::unique_ptr<Database> Database::create(DatabaseOptions options) {
  if (options.url.empty()) options.url = options.path;
  std::unique_ptr<Database> database(new Database(options));
  if (database->engine() == Engine::kPostgres && !options.postgres.replica_url.empty()) {
    database->replica_ = std::unique_ptr<Database>(new Database(std::move(options)));
  }
  return database;
}

Task<> Database::connect() {
  return set_up([this]() -> Task<> {
    if (backend_) co_return;
    if (replica_) replica_->backend_ = co_await internal::postgres::open_replicas(options_);
    const auto open_backend = engine() == Engine::kPostgres ? internal::postgres::open_primary : internal::open_sqlite;
    backend_ = co_await open_backend(options_);
  });
}

Task<> Database::reconfigure(DatabaseOptions options) {
  return set_up([this, options = std::move(options)]() mutable -> Task<> {
    if (options.url.empty()) options.url = options.path;
    const bool is_postgres = engine_of(options.url) == Engine::kPostgres;
    if (engine_of(options.url) != engine() || (is_postgres && options.postgres.replica_url.empty() != !replica_)) {
      co_await Error::invalid_argument("the engine and the use of replicas cannot change without a restart");
    }
    if (options.postgres.max_connections == 0) co_await Error::invalid_argument("max_connections must be at least 1");
    // The credentials that the program was started with may have expired before it could connect.
    if (!backend_ && is_postgres) {
      if (replica_) replica_->backend_ = co_await internal::postgres::open_replicas(options);
      backend_ = co_await internal::postgres::open_primary(std::move(options));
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

Task<bool> Database::claim_fill(Transaction& tx, std::string name) {
  co_await create_own_table(tx, "skerry_fills", "name text primary key, filled_at text not null");
  const auto inserted = co_await tx.execute(
      "insert into skerry_fills values (?, current_timestamp) on conflict do nothing", std::move(name));
  co_return inserted == 1;
}

Task<> Database::migrate(std::vector<Migration> steps) {
  std::sort(steps.begin(), steps.end(), [](const auto& a, const auto& b) { return a.version < b.version; });
  return set_up([this, steps = std::move(steps)]() -> Task<> {
    co_await check_steps(steps);
    co_await run_transaction(schema_change(), [this, &steps](Transaction& tx) -> Task<> {
      co_await create_own_table(
          tx, "skerry_migrations",
          fmt::format("version integer primary key, name text not null, checksum {} not null, applied_at text not null",
                      tx.engine() == Engine::kSqlite ? "integer" : "bigint"));
      if (tx.engine() == Engine::kPostgres && !steps.empty())
        co_await check_fresh_start(tx, &steps.front(), options_.strict);
      co_await check_order(tx, steps, options_.strict);
      for (const Migration& step : steps) co_await apply_step(tx, step, options_.strict);
    });
  });
}

}  // namespace skerry::sql
