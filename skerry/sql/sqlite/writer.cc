// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/sqlite/writer.h"

#include "skerry/async/blocking.h"
#include "skerry/async/context.h"
#include "skerry/async/internal/fiber.h"
#include "skerry/async/internal/long_turn.h"
#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/resilience/internal/shed_queue.h"
#include "skerry/sql/backend/wait_span.h"
#include "skerry/sql/sqlite/error.h"

namespace skerry::sql::internal {
namespace {

constexpr std::chrono::milliseconds kFullPoolPause{2};
constexpr std::chrono::milliseconds kSimulatedLockPause{10};
// A full disk can undo a whole group, so transactions commit alone for this long after it.
constexpr std::chrono::minutes kFullDiskCaution{1};
// The first members of a group wait for the bodies of all the others.
constexpr std::chrono::milliseconds kMaxGroupAge{50};
constexpr const char* kBegin = "begin immediate";
constexpr DatabaseWait kWriterWait{
    .name = "wait for the SQLite writer",
    .obstacle = "an earlier transaction of this process is running, or waits for the database's write lock",
    .system = "sqlite"};
constexpr DatabaseWait kFileLockWait{.name = "wait for the SQLite write lock",
                                     .obstacle = "the database is locked by another process or connection",
                                     .system = "sqlite"};

// A commit or rollback must run, so retry while the blocking pool is full.
template <class F>
Task<> insist(F f) {
  for (;;) {
    Result<> done = co_await blocking(f).result();
    if (done || done.error().code() != Code::kResourceExhausted) co_return;
    co_await sleep(kFullPoolPause);
  }
}

template <class T>
Task<T> in_sequence(Task<> first, Task<T> second) {
  co_await std::move(first);
  co_return co_await std::move(second);
}

// A statement may run without a wait, and so without the timer of a deadline that has passed.
skerry::internal::EndIfCancelled end_if_late() {
  if (skerry::internal::is_turn_overdue()) (void)is_cancelled();
  return {};
}

Error lost_error() {
  return Error::unavailable("SQLite rolled back the transaction after a statement failed; retry the transaction");
}

}  // namespace

Task<Mutex::Guard> Writer::wait_for_turn() {
  if (holder_.load(std::memory_order_relaxed) == skerry::internal::Fiber::current()) {
    co_await Error::internal("a write through the Database inside a transaction would deadlock; use the Transaction");
  }
  queued_.fetch_add(1, std::memory_order_relaxed);
  Defer leave([this] { queued_.fetch_sub(1, std::memory_order_relaxed); });
  const auto place = skerry::internal::DatabaseQueue::join();
  const WaitSpan wait(kWriterWait);
  co_return co_await mutex_.lock();
}

Task<Answer> Writer::vacuum(Call call) {
  const Mutex::Guard guard = co_await wait_for_turn();
  co_return co_await blocking([&, deadline = Context::capture().deadline()] {
    if (open_group_ != nullptr) commit();
    return connection_->vacuum(call, deadline);
  });
}

Writer::Turn::Turn(Writer& writer, TransactionKind kind, Mutex::Guard guard)
    : TransactionTurn(Engine::kSqlite), writer_(writer), kind_(kind), guard_(std::move(guard)) {
  writer_.holder_.store(skerry::internal::Fiber::current(), std::memory_order_relaxed);
}

Writer::Turn::~Turn() {
  if (guard_) writer_.holder_.store(nullptr, std::memory_order_relaxed);
}

template <class F>
auto Writer::Turn::on_connection(F use) {
  auto call = blocking([this, use = std::move(use), deadline = Context::capture().deadline()]() mutable {
    using R = decltype(use(*writer_.connection_, deadline));
    if (finished_) return R(fail(Error::internal("the transaction has already ended")));
    Result<> begun = writer_.begin(*this, deadline);
    if (!begun) return R(fail(std::move(begun)));
    return use(*writer_.connection_, deadline);
  });
  if (group_ != nullptr || finished_ || !Runtime::current().is_simulated()) return call;
  return in_sequence(begin_in_simulation(), std::move(call));
}

Task<> Writer::Turn::begin_in_simulation() {
  for (const auto end = steady_now() + writer_.busy_limit_;;) {
    Result<> begun = co_await blocking([this] { return writer_.begin(*this, Connection::Deadline::max()); }).result();
    if (begun) co_return;
    if (begun.error().code() != Code::kUnavailable || steady_now() >= end) co_await std::move(begun);
    co_await sleep(kSimulatedLockPause);
  }
}

Task<Answer> Writer::Turn::run(std::string sql, std::vector<Value> arguments, CallTimeout timeout) {
  co_return co_await run_borrowed(sql, arguments, timeout);
}

Task<Answer> Writer::Turn::run_borrowed(std::string_view sql, std::span<const Value> arguments, CallTimeout timeout) {
  auto guard = co_await one_at_a_time_.lock();
  co_await end_if_late();
  if (!timeout) {
    if (auto answer = run_at_once(sql, arguments)) co_return co_await *std::move(answer);
  }
  co_return co_await on_connection([&](Connection& connection, Connection::Deadline deadline) {
    return connection.within(timeout, group_->succeeded > 0, [&] { return connection.run(sql, arguments, deadline); });
  });
}

Task<> Writer::Turn::stream(Call call, RowSink consume) {
  Connection::Cursor cursor;
  const auto read = [&](Connection& connection, Connection::Deadline deadline) {
    return connection.within(call.timeout, true, [&] { return connection.read_batch(cursor, call, deadline); });
  };
  co_await finally(
      [&]() -> Task<> {
        while (!cursor.is_done) {
          Answer batch;
          {
            const auto guard = co_await one_at_a_time_.lock();
            batch = co_await on_connection(read);
          }
          for (Row& row : batch.rows) co_await consume(std::move(row));
        }
      },
      [&](bool) -> Task<> {
        const auto guard = co_await one_at_a_time_.lock();
        cursor.handle.reset();
      },
      {.timeout = kFinishLimit});
}

std::optional<Result<Answer>> Writer::Turn::run_at_once(std::string_view sql, std::span<const Value> arguments) {
  if (finished_ || !writer_.begin_at_once(*this)) return std::nullopt;
  auto answer = writer_.connection_->run_at_once(sql, arguments);
  if (answer) writer_.at_once_.fetch_add(1, std::memory_order_relaxed);
  return answer;
}

Task<std::int64_t> Writer::Turn::run_each(std::string sql, std::vector<std::vector<Value>> lists) {
  auto guard = co_await one_at_a_time_.lock();
  if (lists.size() == 1) {
    co_await end_if_late();
    if (auto answer = run_at_once(sql, lists.front())) co_return (co_await *std::move(answer)).changes;
  }
  co_return co_await on_connection(
      [sql = std::move(sql), lists = std::move(lists)](Connection& connection, Connection::Deadline deadline) {
        return connection.run_each(sql, lists, deadline);
      });
}

Task<StatementShape> Writer::Turn::prepare(std::string sql, std::vector<Value> arguments) {
  auto guard = co_await one_at_a_time_.lock();
  co_return co_await on_connection(
      [sql = std::move(sql), count = arguments.size()](Connection& connection, Connection::Deadline) {
        return connection.prepare(sql, count);
      });
}

Task<> Writer::Turn::run_script(std::string sql) {
  auto guard = co_await one_at_a_time_.lock();
  co_await on_connection([sql = std::move(sql)](Connection& connection, Connection::Deadline deadline) {
    return connection.run_script(sql, deadline);
  });
}

Task<std::vector<StatementResult>> Writer::Turn::run_batch(std::vector<Statement> statements) {
  co_return co_await run_borrowed_batch(statements);
}

Task<std::vector<StatementResult>> Writer::Turn::run_borrowed_batch(std::span<const Statement> statements) {
  std::vector<StatementResult> results;
  for (const Statement& statement : statements) {
    Answer answer = co_await run_borrowed(statement.sql, statement.arguments);
    results.push_back({std::move(answer.rows), answer.changes});
  }
  co_return results;
}

Task<> Writer::Turn::begin_savepoint() {
  auto guard = co_await one_at_a_time_.lock();
  co_await on_connection([](Connection& connection, Connection::Deadline deadline) {
    return connection.control("savepoint nested", deadline);
  });
}

Task<> Writer::Turn::end_savepoint(bool succeeded) {
  auto guard = co_await one_at_a_time_.lock();
  Result<> ended;
  co_await insist([this, succeeded, &ended] {
    Connection& connection = *writer_.connection_;
    if (!succeeded) ended = connection.control("rollback to nested", Connection::Deadline::max());
    if (ended) ended = connection.control("release nested", Connection::Deadline::max());
  });
  co_await std::move(ended);
}

Task<> Writer::Turn::lock(std::string) { co_return; }

Task<std::int64_t> Writer::Turn::copy_rows(std::string target, std::vector<std::vector<Value>> rows) {
  std::string placeholders = "?";
  for (std::size_t i = 1; i < rows.front().size(); ++i) placeholders += ", ?";
  return run_each(fmt::format("insert into {} values ({})", target, placeholders), std::move(rows));
}

Task<std::int64_t> Writer::Turn::copy_in(std::string, CopySource) { co_return needs_postgres("COPY"); }
Task<std::int64_t> Writer::Turn::copy_out(std::string, CopySink) { co_return needs_postgres("COPY"); }

Task<> Writer::Turn::finish(bool succeeded) {
  auto guard = co_await one_at_a_time_.lock();
  finished_ = true;
  if (group_ == nullptr) co_return;
  writer_.connection_->log_hazards();
  writer_.connection_->log_wal_growth();
  const bool alone = kind_ != TransactionKind::kShared || writer_.queued_.load(std::memory_order_relaxed) == 0;
  const bool is_old = steady_now() - group_->opened >= kMaxGroupAge;
  const bool commit_now =
      alone || is_old || group_->succeeded + 1 >= kMaxGroup || (succeeded && !writer_.may_keep_group_open());
  if (succeeded && !commit_now) {
    writer_.end(*this, succeeded, commit_now);
  } else {
    co_await insist([this, succeeded, commit_now] { writer_.end(*this, succeeded, commit_now); });
  }
  if (own_failure_) co_await *own_failure_;
  if (!succeeded) co_return;
  if (!group_->outcome) co_await wait_for_commit();
  if (const Result<>& outcome = *group_->outcome; !outcome && group_->members > 1) {
    failed_with_group_ = outcome.error() == lost_error() || outcome.error().code() == Code::kResourceExhausted;
  }
  co_await Result<>(*group_->outcome);
}

// Transactions that are already queued run first and join the group.
Task<> Writer::Turn::wait_for_commit() {
  const bool is_committer = !std::exchange(group_->has_committer, true);
  writer_.holder_.store(nullptr, std::memory_order_relaxed);
  guard_.reset();
  if (!is_committer) {
    co_await group_->ended.wait();
    co_return;
  }
  guard_.emplace(co_await writer_.mutex_.lock());
  if (!group_->outcome) co_await insist([this] { writer_.commit(); });
}

Result<> Writer::begin(Turn& turn, Connection::Deadline deadline) {
  if (turn.group_ != nullptr) {
    if (turn.group_ == open_group_ && connection_->in_transaction() && !connection_->must_roll_back()) return {};
    return fail(lost_error());
  }
  const bool exclusive = turn.kind_ == TransactionKind::kExclusive;
  if (turn.kind_ != TransactionKind::kShared && open_group_ != nullptr) commit();
  if (open_group_ == nullptr) {
    WaitSpan wait(kFileLockWait);
    Result<> begun = connection_->control(exclusive ? "begin exclusive" : kBegin, deadline);
    const bool is_locked = !begun && begun.error().code() == Code::kUnavailable;
    if (!begun && steady_now() >= deadline) {
      wait.fail(Code::kDeadlineExceeded);
    } else if (is_locked) {
      wait.fail(Code::kUnavailable);
    }
    if (!begun) return begun;
    open_group_ = std::make_shared<Group>();
  }
  Result<> saved = connection_->control("savepoint member", Connection::Deadline::max());
  if (saved) {
    turn.group_ = open_group_;
    ++open_group_->members;
    connection_->foreign_keys().begin(exclusive);
  } else if (open_group_->succeeded == 0) {
    roll_back(saved);
  }
  return saved;
}

bool Writer::may_keep_group_open() {
  return connection_->in_transaction() && !connection_->foreign_keys().needs_check() &&
         !connection_->ran_out_of_space_since(steady_now() - kFullDiskCaution) &&
         rollback_watch_.allows_group(*connection_);
}

bool Writer::begin_at_once(Turn& turn) {
  if (turn.group_ == nullptr && turn.kind_ != TransactionKind::kShared) return false;
  if (turn.group_ == nullptr && open_group_ == nullptr) {
    const auto begun = connection_->control_at_once(kBegin);
    if (!begun || !*begun) return false;
    open_group_ = std::make_shared<Group>();
  }
  // The remaining work does not block.
  return begin(turn, Connection::Deadline::max()).has_value();
}

void Writer::end(Turn& turn, bool succeeded, bool commit_now) {
  if (turn.group_ != open_group_) return;
  if (succeeded && connection_->in_transaction()) {
    const Result<> sound = connection_->must_roll_back() ? fail(lost_error()) : connection_->check_member();
    if (!sound) turn.own_failure_ = sound.error();
    succeeded = sound.has_value();
  }
  connection_->end_member();
  if (!connection_->in_transaction()) return roll_back(fail(lost_error()));
  if (succeeded) {
    Result<> released = connection_->control("release member", Connection::Deadline::max());
    if (!released) return roll_back(std::move(released));
    ++open_group_->succeeded;
    if (commit_now) commit();
    return;
  }
  if (open_group_->succeeded == 0) return roll_back({});
  for (const char* undo : {"rollback to member", "release member"}) {
    Result<> undone = connection_->control(undo, Connection::Deadline::max());
    if (!undone) return roll_back(std::move(undone));
  }
}

void Writer::commit() {
  Result<> committed = connection_->check_file();
  if (committed) committed = connection_->control("commit", Connection::Deadline::max());
  if (!committed) return roll_back(std::move(committed));
  commits_.fetch_add(1, std::memory_order_relaxed);
  transactions_.fetch_add(open_group_->succeeded, std::memory_order_relaxed);
  end_group({});
  rollback_watch_.look(*connection_);
  connection_->limit_wal();
}

// SQLite may already have rolled back, so an error from this rollback is ignored.
void Writer::roll_back(Result<> outcome) {
  if (connection_->in_transaction()) (void)connection_->control("rollback", Connection::Deadline::max());
  end_group(std::move(outcome));
}

void Writer::end_group(Result<> outcome) {
  const std::shared_ptr<Group> group = std::exchange(open_group_, nullptr);
  group->outcome = std::move(outcome);
  group->ended.set();
}

}  // namespace skerry::sql::internal
