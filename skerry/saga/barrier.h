// SPDX-License-Identifier: Apache-2.0
//
// Barrier makes a saga step take effect exactly once in the participant, the service that does the work. It records
// idempotency keys in the participant's database, in the same transaction as the work:
//
//   // handles a command, which may come twice, late, or after its own compensation
//   const saga::Reply reply = co_await barrier.once(tx, command.key(), [&]() -> Task<saga::Reply> {
//     if (co_await stock.left(tx, command.sku()) < command.quantity()) co_return saga::Reply::refused("no stock");
//     co_await stock.take(tx, command.sku(), command.quantity());
//     co_return saga::Reply::done();
//   });
//   co_await outbox.publish(tx, reserved(command.key(), reply), command.order_id());
//
// Use the same call for runs and compensations. The key tells them apart:
//
//   key             seen before                result
//   run             nothing                    does the work and stores the reply
//                   the same run               returns the stored reply
//                   its compensation           refused, because a late run would never be undone
//   compensation    nothing, or a refused run  done: there is nothing to undo, and later runs are refused
//                   a successful run           does the work, which undoes the run
//                   a compensation             done
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "skerry/async/task.h"
#include "skerry/saga/key.h"
#include "skerry/saga/reply.h"
#include "skerry/sql/database.h"

namespace skerry::saga {

/// The maximum number of keys that one prune() removes, so that it does not hold up other writers.
inline constexpr std::int64_t kMaxPrunedKeys = 5'000;

/// The default of keep_pruned(). Far longer than RunnerOptions::keep_ended, since a saga may run for a long time.
inline constexpr std::chrono::hours kDefaultBarrierRetention{24 * 90};

/// Thread-safe. The database must outlive the barrier.
class Barrier {
 public:
  explicit Barrier(sql::Database& database) : database_(database) {}
  Barrier(const Barrier&) = delete;
  Barrier& operator=(const Barrier&) = delete;

  /// Creates the table if it is missing. Call this first.
  Task<> create_tables();

  /// Returns the reply for the key, following the table above. `work` is a `Task<Reply>()` that uses `tx`. It must
  /// decide before it writes, because a refusal does not roll back. Errors and kFailed replies are not stored; after an
  /// error, let the transaction fail. `tx` must outlive the task. Errors: INVALID_ARGUMENT for a malformed key, and
  /// those of `work`.
  template <class F>
  Task<Reply> once(sql::Transaction& tx, std::string key, F work) {
    const Key of = co_await Key::parse(key);
    std::optional<Reply> known = co_await recall(tx, of);
    if (known) co_return *std::move(known);
    Reply reply = co_await work();
    co_await remember(tx, of, reply);
    co_return reply;
  }

  /// Removes up to kMaxPrunedKeys keys last used before `horizon` and returns their number. Keep `horizon` at least
  /// RunnerOptions::keep_ended in the past, because newer keys may be used again.
  Task<std::int64_t> prune(std::chrono::system_clock::time_point horizon);
  /// Removes the keys that have not been used for `retention`, at once and then every ten minutes, until cancelled.
  /// Without this or prune(), the table grows with every step. Logs failures. Choose a retention that is longer than a
  /// saga can run plus RunnerOptions::keep_ended, because the compensation of a forgotten run undoes nothing.
  Task<> keep_pruned(std::chrono::milliseconds retention = kDefaultBarrierRetention);

 private:
  /// Returns the reply if no work is needed. Also records a compensation that arrives before its run.
  Task<std::optional<Reply>> recall(sql::Transaction& tx, Key key);
  Task<> remember(sql::Transaction& tx, Key key, Reply reply);

  sql::Database& database_;
};

}  // namespace skerry::saga
