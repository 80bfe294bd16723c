// SPDX-License-Identifier: Apache-2.0
//
// Database is an SQLite database for coroutines. Reads run concurrently, writes run one at a time, and a write is on
// disk when it returns (WAL, synchronous=FULL). Several processes may share the file. See docs/sql.md.
//
//   auto db = co_await sql::Database::open({.path = "shop.db"});
//   co_await db->migrate({{1, "stock", "create table stock (sku text primary key, amount int) strict"}});
//   auto amount = co_await db->transaction([&](sql::Transaction& tx) -> Task<std::optional<int>> {
//     co_await tx.execute("update stock set amount = amount - ? where sku = ?", 2, sku);
//     co_return co_await tx.one<int>("select amount from stock where sku = ?", sku);
//   });
//
// Calls suspend only the calling task. Statements run on the blocking pool, unless their previous run was faster than a
// round trip to that pool (DatabaseStats::at_once). A Database is thread-safe and must outlive the tasks that use it.
#pragma once

#include <chrono>
#include <cstddef>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/finally.h"
#include "skerry/async/timeout.h"
#include "skerry/sql/transaction.h"

namespace skerry::sql {

struct DatabaseOptions {
  /// The database file, which is created if it is missing. Its directory must exist.
  std::string path;
  /// The maximum number of read connections. They are opened on demand.
  std::size_t max_readers = 4;
  /// How long a call waits for a lock that another process holds, before it fails with UNAVAILABLE.
  std::chrono::milliseconds busy_limit{5'000};
  /// The maximum number of rows in one result. A larger result fails with RESOURCE_EXHAUSTED.
  std::size_t max_rows = 100'000;
};

/// One schema change. Never edit a migration that has been applied anywhere; add a new one instead.
struct Migration {
  int version;  ///< Positive. Migrations run in ascending order.
  std::string name;
  std::string script;
};

/// Counters since open(). `transactions / commits` is the average number of transactions per fdatasync.
struct DatabaseStats {
  std::uint64_t transactions = 0;
  std::uint64_t commits = 0;
  /// Statements that ran directly on a worker because their previous run was fast.
  std::uint64_t at_once = 0;
};

namespace internal {

class Pool;
enum class TransactionKind : std::uint8_t;

/// An open transaction. Keeps the connection type out of this header.
class TransactionTurn {
 public:
  /// Waits for the write connection.
  static Task<std::unique_ptr<TransactionTurn>> take(Pool& pool, TransactionKind kind);
  virtual ~TransactionTurn() = default;
  virtual Task<Answer> run(std::string sql, std::vector<Value> arguments) = 0;
  virtual Task<std::int64_t> run_each(std::string sql, std::vector<std::vector<Value>> lists) = 0;
  virtual Task<> run_script(std::string sql) = 0;
  virtual Task<> finish(bool succeeded) = 0;
};

/// The timeout for a commit or rollback, which ignores cancellation. Long enough for a stalled disk.
inline constexpr std::chrono::hours kFinishLimit{1};

}  // namespace internal

class Database final : public Executor {
 public:
  /// Opens the file and checks that it is a database. Errors: INVALID_ARGUMENT for an empty or in-memory path,
  /// NOT_FOUND for a missing directory, INTERNAL for an inaccessible file, DATA_LOSS if the file is not a database.
  static Task<std::unique_ptr<Database>> open(DatabaseOptions options);
  /// Closes the connections. Precondition: no task uses the database.
  ~Database() override;

  /// Runs body(tx), which returns a Task<T>, in a write transaction and returns its value once the commit is on disk.
  /// An error, a panic or cancellation in the body rolls back. A failed commit also rolls back, and its error is
  /// returned. If the task is cancelled after the body has succeeded, the transaction commits before the task ends.
  ///
  /// The body holds the only write connection, and queued transactions share its commit, so do only database work in
  /// it. Write through `tx`: a write through the Database fails with INTERNAL, or deadlocks if a child task makes it.
  template <class F>
  auto transaction(F body) -> Task<typename std::invoke_result_t<F&, Transaction&>::value_type> {
    return run_transaction(shared_kind(), std::move(body));
  }

  /// Applies all pending migrations in one exclusive transaction. Several processes may call this concurrently. Applied
  /// migrations that are not in `steps` belong to a newer program and are ignored. Errors: FAILED_PRECONDITION if an
  /// applied migration has changed, INVALID_ARGUMENT for a duplicate or non-positive version.
  Task<> migrate(std::vector<Migration> steps);

  /// Runs body(tx), which returns a Task<>, in an exclusive transaction, unless any process has already committed one
  /// with this name. Returns true if the body ran. Use it to seed a database that several instances share.
  template <class F>
  Task<bool> fill_once(std::string name, F body) {
    return run_transaction(exclusive_kind(),
                           [name = std::move(name), body = std::move(body)](Transaction& tx) mutable -> Task<bool> {
                             const bool first = co_await claim_fill(tx, name);
                             if (first) co_await body(tx);
                             co_return first;
                           });
  }

  /// Thread-safe.
  DatabaseStats stats() const;

 protected:
  Task<std::vector<Row>> fetch(std::string sql, std::vector<Value> arguments, internal::RowCheck check) override;
  Task<internal::Answer> write(std::string sql, std::vector<Value> arguments) override;

 private:
  explicit Database(std::unique_ptr<internal::Pool> pool);
  static internal::TransactionKind shared_kind();
  static internal::TransactionKind exclusive_kind();
  static Task<bool> claim_fill(Transaction& tx, std::string name);

  template <class F>
  auto run_transaction(internal::TransactionKind kind, F body)
      -> Task<typename std::invoke_result_t<F&, Transaction&>::value_type> {
    auto turn = co_await internal::TransactionTurn::take(*pool_, kind);
    Transaction tx(*turn);
    co_return co_await skerry::finally(
        [&] { return body(tx); },
        [&](bool succeeded) -> Task<> {
          // Has its own timeout so that the writer is released even if it expires.
          Result<> finished = co_await shielded(internal::kFinishLimit, turn->finish(succeeded)).result();
          turn.reset();
          if (succeeded && finished) tx.committed();
          co_await std::move(finished);
        },
        {.timeout = internal::kFinishLimit, .prefer_cancellation = true});
  }

  std::unique_ptr<internal::Pool> pool_;
};

}  // namespace skerry::sql
