// SPDX-License-Identifier: Apache-2.0
//
// Connection is one synchronous SQLite connection. Its calls block, so they run on the blocking pool; only the
// *_at_once functions may run on a worker. Not thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/internal/lru_map.h"
#include "skerry/base/result.h"
#include "skerry/sql/backend/answer.h"
#include "skerry/sql/backend/statement_shape.h"
#include "skerry/sql/sqlite/argument_forms.h"
#include "skerry/sql/sqlite/foreign_keys.h"

struct sqlite3;
struct sqlite3_stmt;

namespace skerry::sql::internal {

/// The size of each connection's LRU cache of prepared statements.
inline constexpr std::size_t kMaxCachedStatements = 128;
/// A statement with more parameters, as for a long list, is too large to keep.
inline constexpr int kMaxCachedParameters = 2'000;

/// The size from which writes pause so that the write-ahead log can be emptied, and the longest such pause.
inline constexpr std::uintmax_t kMaxWalBytes = 64U << 20U;
inline constexpr std::chrono::milliseconds kMaxWalPause{700};

/// A connection logs each hazard once, and at most this many.
inline constexpr std::size_t kMaxLoggedHazards = 100;

/// A sanitizer slows SQLite's allocations so much that no statement would run on a worker.
#if defined(SKERRY_SANITIZED)
inline constexpr int kSlowdown = 10;
#else
inline constexpr int kSlowdown = 1;
#endif

/// A statement is "quick" after a run that took at most this long, which is about the cost of a round trip to another
/// thread. Most statements find their data in memory and are faster.
inline constexpr std::chrono::microseconds kQuickRun{50 * kSlowdown};
/// It stays quick for this many longer runs in a row, unless one exceeds kRunAtOnceLimit. A page split or a cache miss
/// makes an occasional run of any write take longer.
inline constexpr int kMaxSlowRuns = 4;
/// A quick read that exceeds this time on a worker is interrupted and restarted on the blocking pool.
inline constexpr std::chrono::milliseconds kRunAtOnceLimit{kSlowdown};

struct ConnectionOptions {
  std::string path;
  bool read_only = false;
  /// How long a call waits for a lock that another connection, perhaps of another process, holds.
  std::chrono::milliseconds busy_limit{5'000};
  /// The maximum number of rows in one result.
  std::size_t max_rows = 100'000;
  bool strict = false;
};

class Connection {
 public:
  using Deadline = std::chrono::steady_clock::time_point;

  /// A read that returns its rows in batches. Destroying it uses the connection.
  struct Cursor {
    std::shared_ptr<sqlite3_stmt> handle;  // null before the first batch
    Columns columns;
    bool is_done = false;
    std::vector<Value> converted;  // bound in place of the arguments
  };

  /// Opens the file, creating it unless read_only. Enables WAL, synchronous=FULL and foreign keys.
  static Result<std::unique_ptr<Connection>> open(ConnectionOptions options);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Runs one statement to completion. Rejects BEGIN, COMMIT, SAVEPOINT, ATTACH and similar statements. On a read-only
  /// connection, the statement is interrupted at the deadline.
  Result<Answer> run(std::string_view sql, std::span<const Value> parameters, Deadline deadline);
  /// Runs a quick statement on a worker without waiting for locks. Returns nullopt, with no effect, if the caller must
  /// use run(): the statement is new or not quick, a lock is held elsewhere, or a read took too long.
  std::optional<Result<Answer>> run_at_once(std::string_view sql, std::span<const Value> parameters);
  /// See TransactionTurn::prepare.
  Result<StatementShape> prepare(std::string_view sql, std::size_t arguments);
  /// Runs one statement once per list and returns the total number of changes.
  Result<std::int64_t> run_each(std::string_view sql, std::span<const std::vector<Value>> lists, Deadline deadline);
  /// Runs several semicolon-separated statements without parameters and discards their results.
  Result<> run_script(std::string_view sql, Deadline deadline);
  /// Returns the next batch of a SELECT. The call must outlive the cursor.
  Result<Answer> read_batch(Cursor& cursor, const Call& call, Deadline deadline);
  /// Runs VACUUM on the writer, or VACUUM INTO on a reader. Call it between transactions.
  Result<Answer> vacuum(const Call& call, Deadline deadline);
  /// Calls use(), and interrupts its statement at the timeout, if there is one. An interrupted write undoes the whole
  /// group commit, so one that `shares_commit` runs to its end. Either way, the member must then roll back.
  Result<Answer> within(CallTimeout timeout, bool shares_commit, const std::function<Result<Answer>()>& use);
  /// Runs BEGIN, COMMIT, SAVEPOINT or a similar statement.
  Result<> control(const char* sql, Deadline deadline);
  /// The variant of control() for workers; see run_at_once().
  std::optional<Result<>> control_at_once(const char* sql);

  /// Runs one of Skerry's own queries, to which max_rows does not apply.
  template <class T>
  Result<std::vector<T>> own_query(std::string_view sql, std::span<const Value> parameters = {}) {
    auto answer = run_unlimited(sql, parameters);
    if (!answer) return fail(std::move(answer));
    return rows_as<T>(std::move(answer->rows));
  }

  /// False if no transaction is open, including after an automatic rollback by SQLite (full disk, I/O error).
  bool in_transaction() const;
  /// True if a statement of the current member of a group commit failed in a way that only its rollback undoes.
  bool must_roll_back() const { return must_roll_back_; }
  /// Whether a statement or a commit has run out of disk space or memory after `time`.
  bool ran_out_of_space_since(Deadline time) const { return out_of_space_at_ > time; }
  /// Fails if the member must not commit. Left to the commit, a violated foreign key would fail the whole group.
  Result<> check_member();
  /// Keeps the member's pragmas for foreign keys from reaching the next member.
  void end_member();
  /// True once this connection has been asked to create a trigger or a constraint that can roll back.
  bool has_declared_rollback() const { return declared_rollback_; }

  /// Fails if the database is strict, and otherwise keeps the problem for log_hazards().
  Result<> note_hazard(std::string problem);
  /// Call it from a task.
  void log_hazards();
  /// Fails if the path no longer leads to the open file, so that a commit would be lost.
  Result<> check_file();
  /// Empties a large write-ahead log, which takes waiting for the reads that use it. Call it between transactions.
  void limit_wal();
  /// Warns once after each time that reads have outlasted limit_wal(). Call it from a task.
  void log_wal_growth();

  ForeignKeys& foreign_keys() { return foreign_keys_; }
  /// Unlike the pragma, this works inside a transaction.
  void enforce_foreign_keys(bool on);

 private:
  struct Statement {
    sqlite3_stmt* handle;
    bool control;
    bool rolls_back;         // see AdaptedText
    int slow_runs_left = 0;  // quick while positive
    ArgumentForms forms = {};
  };
  // What the authorizer has seen of the statement that was compiled last.
  struct Compiled {
    bool sets_pragma = false;
    std::optional<std::string> foreign_keys;
    std::optional<std::string> dropped_table;
  };

  explicit Connection(ConnectionOptions options);
  Result<> open_file();
  Result<> configure();
  Result<> switch_to_wal();
  Result<> provide_temporary_directory();
  int authorize(int action, const char* first, const char* second);
  /// Compiles a text that must be one statement.
  Result<sqlite3_stmt*> compile_one(std::string_view sql, std::string_view adapted, bool may_keep);
  Result<Answer> run_new(std::string_view sql, std::span<const Value> parameters, bool may_keep);
  Result<Answer> run_unlimited(std::string_view sql, std::span<const Value> parameters);
  Result<sqlite3_stmt*> compile(std::string_view sql, std::size_t* used, bool keep);
  Result<> open_cursor(Cursor& cursor, const Call& call);
  bool must_stop() const;
  Result<> check_quoted_names(std::string_view sql);
  // Binds `converted` instead of the parameters if it fills it.
  Result<> bind(sqlite3_stmt* statement, std::span<const Value> parameters, ArgumentForms& forms,
                std::vector<Value>& converted);
  void keep_for_log(std::string problem);
  Result<Answer> execute(Statement& statement, std::span<const Value> parameters);
  Result<Answer> execute_once(Statement& statement, std::span<const Value> parameters);
  Result<Answer> step_without_rounding(sqlite3_stmt* statement, std::span<const Value> parameters);
  Result<Answer> step_to_end(sqlite3_stmt* statement);
  Row read_row(sqlite3_stmt* statement, const Columns& columns) const;
  Error last_error(std::string_view what) const;
  std::vector<std::string> violated_key(std::string_view message);
  void set_deadline(Deadline deadline);
  void install_handlers();
  void replace_current_timestamp();

  ConnectionOptions options_;
  sqlite3* handle_ = nullptr;
  // The running statement of a script, whose rows nobody reads.
  const sqlite3_stmt* script_statement_ = nullptr;
  Deadline deadline_ = Deadline::max();
  Deadline timeout_at_ = Deadline::max();  // set by within()
  Deadline busy_end_ = Deadline::max();
  Deadline out_of_space_at_ = Deadline::min();
  std::uintmax_t max_wal_bytes_ = kMaxWalBytes;
  std::uintmax_t unreported_wal_bytes_ = 0;
  bool shares_commit_ = false;
  bool is_writing_ = false;
  bool controlling_ = false;
  bool must_roll_back_ = false;
  bool declared_rollback_ = false;
  bool defers_foreign_keys_ = false;
  // What current_timestamp has returned in the running statement, if anything.
  std::string statement_time_;
  std::vector<std::string> hazards_;
  std::size_t logged_hazards_ = 0;
  Compiled compiled_;
  ForeignKeys foreign_keys_{*this};
  LruMap<std::string, Statement> statements_;  // by their SQL
};

}  // namespace skerry::sql::internal
