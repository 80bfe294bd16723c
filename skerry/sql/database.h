// SPDX-License-Identifier: Apache-2.0
//
// Database is an SQLite, PostgreSQL or MySQL database for coroutines; DatabaseOptions::url selects the engine.
// Transactions are serializable by default, and a write is on disk when it returns. See docs/build/sql.md.
//
//   auto db = co_await sql::Database::open({.path = "shop.db"});
//   co_await db->migrate({{1, "stock", "create table stock (sku text primary key, amount int) strict"}});
//   auto amount = co_await db->transaction([&](sql::Transaction& tx) -> Task<std::optional<int>> {
//     co_await tx.execute("update stock set amount = amount - ? where sku = ?", 2, sku);
//     co_return co_await tx.one<int>("select amount from stock where sku = ?", sku);
//   });
//
// Calls suspend only the calling task. A Database is thread-safe and must outlive the tasks that use it.
//
// A call returns at its task's deadline, and the statement is then cancelled on the server. Only the commit or rollback
// of transaction() is awaited beyond the deadline. On SQLite, a deadline interrupts only reads.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/finally.h"
#include "skerry/async/timeout.h"
#include "skerry/sql/listener.h"
#include "skerry/sql/migration_set.h"
#include "skerry/sql/options.h"
#include "skerry/sql/row.h"  // directly, which shortens the compile error for an unmapped member
#include "skerry/sql/transaction.h"

namespace skerry::sql {

/// The lock that migrate() and fill_once() hold; see TransactionOptions::lock.
inline constexpr const char* kSchemaLock = "skerry_schema";

/// Counters since open(). On SQLite, `transactions / commits` is the average number of transactions per fdatasync.
struct DatabaseStats {
  std::uint64_t transactions = 0;
  std::uint64_t commits = 0;
  /// SQLite: statements that ran directly on a worker because their previous run was fast.
  std::uint64_t at_once = 0;
  /// On a server: how often a transaction or statement was retried.
  std::uint64_t retries = 0;
  /// On a server: the current size of the pool, and how many of its connections are not in use.
  std::size_t connections = 0;
  std::size_t idle_connections = 0;
};

namespace internal {
class Backend;
using TransactionBody = std::function<Task<>(Transaction&)>;
}  // namespace internal

class Database final : public Executor {
 public:
  /// Combines create() and connect().
  static Task<std::unique_ptr<Database>> open(DatabaseOptions options);
  /// Needs no runtime and does no I/O. Calls fail with INTERNAL until connect() has succeeded.
  static std::unique_ptr<Database> create(DatabaseOptions options);
  /// Opens the file, or tries each host once. Must not overlap with other calls; does nothing after it has succeeded.
  ///
  /// Errors: INVALID_ARGUMENT for a malformed URL or an empty or in-memory path; NOT_FOUND for a missing directory or
  /// database; UNAUTHENTICATED for a rejected password or certificate; UNAVAILABLE for an unreachable server; INTERNAL
  /// for an inaccessible file; DATA_LOSS if the file is not a database.
  Task<> connect();
  /// Closes the connections. Needs no runtime. Precondition: no task uses the database.
  ~Database() override;

  /// Runs body(tx), which returns a Task<T>, in a transaction and returns its value once the commit is on disk.
  /// An error, a panic or cancellation in the body rolls back. A failed commit also rolls back, unless its error is
  /// UNKNOWN. If the task is cancelled after the body has succeeded, the transaction commits before the task ends.
  ///
  /// Do only database work in the body, and do it through `tx`. On a server, the body runs again after a
  /// serialization failure, a deadlock or a connection loss before the commit, so it must not move from its captures.
  /// On SQLite, it holds the only write connection: a write through the Database fails with INTERNAL, or deadlocks in a
  /// child task.
  template <class F>
  auto transaction(F body) -> Task<typename std::invoke_result_t<F&, Transaction&>::value_type> {
    return transaction({}, std::move(body));
  }
  template <class F, class T = typename std::invoke_result_t<F&, Transaction&>::value_type>
  Task<T> transaction(TransactionOptions options, F body) {
    if constexpr (std::is_void_v<T>) {
      co_await run_transaction(std::move(options), std::ref(body));
    } else {
      std::optional<T> value;
      co_await run_transaction(std::move(options),
                               [&](Transaction& tx) -> Task<> { value.emplace(co_await body(tx)); });
      co_return *std::move(value);
    }
  }

  Task<std::vector<StatementResult>> batch(std::vector<Statement> statements) override;
  Task<std::vector<StatementResult>> batch(TransactionOptions options, std::vector<Statement> statements);

  /// Applies all pending migrations in one exclusive transaction. Several processes may call this concurrently. Applied
  /// migrations that are not in `steps` belong to a newer program and are ignored. Errors: FAILED_PRECONDITION if an
  /// applied migration has changed, INVALID_ARGUMENT for a duplicate or non-positive version.
  /// MySQL cannot roll back DDL, so there each statement commits, and the next call continues after the last of them.
  Task<> migrate(std::vector<Migration> steps);
  /// The same for files, each in a transaction of its own or, if it says so, in none. After a failure, the earlier
  /// files stay applied, and the error names the file and the line. An instance whose files are all applied does not
  /// wait for the migration of a newer one. A database with the history table of another tool, such as Flyway or goose,
  /// is refused until it has a baseline().
  Task<> migrate(MigrationSet migrations);
  /// Compares the migrations with those that have been applied, in the order of their versions. It only reads.
  Task<std::vector<MigrationStatus>> migration_status(MigrationSet migrations);
  /// Records the migrations up to `version` as applied without running them, for a database that has their changes
  /// already. Errors: INVALID_ARGUMENT if the set has no such version, FAILED_PRECONDITION if there are no tables.
  Task<> baseline(MigrationSet migrations, std::string version);

  /// Runs body(tx), which returns a Task<>, in an exclusive transaction, unless any process has already committed one
  /// with this name. Returns true if the body ran. Use it to seed a database that several instances share. While
  /// another instance migrates or fills, it waits for up to an hour or until its deadline, whatever `busy_limit` is.
  template <class F>
  Task<bool> fill_once(std::string name, F body) {
    if constexpr (std::is_same_v<std::invoke_result_t<F&, Transaction&>, Task<>>) {
      return run_fill(std::move(name), std::move(body));
    } else {
      return run_fill(std::move(name),
                      [body = std::move(body)](Transaction& tx) mutable -> Task<> { co_await body(tx); });
    }
  }

  /// Returns a read-only view that uses PostgresOptions::replica_url and may lag behind. Without replicas, returns this
  /// database.
  Database& replica() { return replica_ ? *replica_ : *this; }

  /// Subscribes to the channels on a connection outside the pool. Fails with UNIMPLEMENTED except on PostgreSQL.
  Task<std::unique_ptr<Listener>> listen(std::vector<std::string> channels);

  /// Thread-safe.
  DatabaseStats stats() const;

  /// Applies the credentials and the pool limits of `options` to an open database on a server, without failing any
  /// statement: connections in use finish their work and are then replaced. Fails, and changes nothing, if the server
  /// refuses the new credentials or `options` names another database.
  Task<> reconfigure(DatabaseOptions options);

 protected:
  Task<std::vector<Row>> fetch(internal::Call call, internal::RowCheck check) override;
  Task<internal::Answer> write(internal::Call call) override;
  Task<> stream_rows(internal::Call call, internal::RowSink consume) override;

 private:
  explicit Database(DatabaseOptions options);
  static TransactionOptions schema_change();
  Task<bool> run_fill(std::string name, std::move_only_function<Task<>(Transaction&)> body);
  static Task<bool> claim_fill(Transaction& tx, std::string name);
  static Task<> complete_fill(Transaction& tx, std::string name);
  Task<> run_transaction(TransactionOptions options, internal::TransactionBody body);

  const DatabaseOptions options_;
  std::unique_ptr<internal::Backend> backend_;  // null until connected
  std::unique_ptr<Database> replica_;
};

}  // namespace skerry::sql
