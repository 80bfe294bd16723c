// SPDX-License-Identifier: Apache-2.0
//
// Writer owns a Database's only write connection and its queue. Transactions run one at a time, each in a savepoint.
// Those that are queued when one ends share its commit and its fdatasync (group commit). A transaction is acknowledged
// only after that commit is on disk.
//
// Invariants:
//  1. The connection is used only by the task that holds mutex_, or by a pool thread on its behalf. Workers run only
//     quick statements and never wait for the disk.
//  2. open_group_ is set exactly while the connection is in a transaction (after BEGIN).
//  3. The first successful member of the open group queues for mutex_ again, so the group commits no later than when
//     all transactions queued before that member have run. The other members wait for the group to end.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/base/clock.h"
#include "skerry/sql/backend/transaction_turn.h"
#include "skerry/sql/sqlite/connection.h"
#include "skerry/sql/sqlite/rollback_watch.h"

namespace skerry::sql::internal {

/// Maximum number of transactions per group commit.
inline constexpr std::size_t kMaxGroup = 64;

enum class TransactionKind : std::uint8_t {
  kShared,     // may share its commit
  kAlone,      // does not share its commit
  kExclusive,  // a schema change: BEGIN EXCLUSIVE; does not share its commit
};

class Writer {
 public:
  struct Group {
    std::chrono::steady_clock::time_point opened = steady_now();
    std::size_t members = 0;
    std::size_t succeeded = 0;
    bool has_committer = false;
    std::optional<Result<>> outcome;
    Event ended;  // set after `outcome`
  };

  /// One transaction's ownership of the writer. The transaction begins lazily, at its first statement.
  class Turn final : public TransactionTurn {
   public:
    Turn(Writer& writer, TransactionKind kind, Mutex::Guard guard);
    ~Turn() override;
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;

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

    /// The arguments of these two must outlive the task.
    Task<Answer> run_borrowed(std::string_view sql, std::span<const Value> arguments,
                              CallTimeout timeout = std::nullopt);
    Task<std::vector<StatementResult>> run_borrowed_batch(std::span<const Statement> statements);

    /// Whether the transaction was sound, and was undone with a group in which another member may have been at fault.
    bool failed_with_group() const { return failed_with_group_; }
    bool has_foreign_keys_off() const { return writer_.connection_->foreign_keys().is_off(); }

   private:
    friend class Writer;
    template <class F>
    auto on_connection(F use);
    std::optional<Result<Answer>> run_at_once(std::string_view sql, std::span<const Value> arguments);
    /// Begins the transaction, and waits in simulated time while another process has the file's lock.
    Task<> begin_in_simulation();
    Task<> wait_for_commit();

    Writer& writer_;
    const TransactionKind kind_;
    std::optional<Mutex::Guard> guard_;
    // Child tasks of a scope in the body may use the transaction concurrently.
    Mutex one_at_a_time_;
    std::shared_ptr<Group> group_;  // set when begun
    std::optional<Error> own_failure_;
    bool finished_ = false;
    bool failed_with_group_ = false;
  };

  Writer(std::unique_ptr<Connection> connection, std::chrono::milliseconds busy_limit)
      : connection_(std::move(connection)), busy_limit_(busy_limit) {}
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  std::uint64_t transactions() const { return transactions_.load(std::memory_order_relaxed); }
  std::uint64_t commits() const { return commits_.load(std::memory_order_relaxed); }
  std::uint64_t at_once() const { return at_once_.load(std::memory_order_relaxed); }

  /// Waits for the connection, first come, first served. Fails with INTERNAL if the calling task already holds it.
  Task<Mutex::Guard> wait_for_turn();
  /// Runs VACUUM between two transactions.
  Task<Answer> vacuum(Call call);

 private:
  // Whether the current member may leave its commit to a later one. Runs on a worker.
  bool may_keep_group_open();
  // Runs on a worker. Returns false if begin() must run on the pool.
  bool begin_at_once(Turn& turn);
  // These run on the pool, except begin() in an open group and a successful end() without a commit (on a worker).
  Result<> begin(Turn& turn, Connection::Deadline deadline);
  void end(Turn& turn, bool succeeded, bool commit_now);
  void commit();
  void roll_back(Result<> outcome);
  void end_group(Result<> outcome);

  const std::unique_ptr<Connection> connection_;
  const std::chrono::milliseconds busy_limit_;
  Mutex mutex_;
  // The fiber that is running a transaction body, if any. Only compared, never dereferenced.
  std::atomic<const void*> holder_{nullptr};
  std::atomic<std::size_t> queued_{0};
  std::shared_ptr<Group> open_group_;
  RollbackWatch rollback_watch_;
  std::atomic<std::uint64_t> transactions_{0};
  std::atomic<std::uint64_t> commits_{0};
  std::atomic<std::uint64_t> at_once_{0};
};

}  // namespace skerry::sql::internal
