// SPDX-License-Identifier: Apache-2.0
//
// Runner executes a service's sagas. Each saga is a row in the service's database that changes in the same transaction
// as the business data, the outbox and the inbox, so it resumes where it left off after a crash.
//
//   sql::Database& db = app.database();
//   auto sagas = std::make_shared<saga::Runner>(db);
//   co_await sagas->create_tables();
//   co_await sagas->add(order_saga(stock, outbox));                    // skerry/saga/definition.h
//   app.background("sagas", [sagas] { return sagas->run(); });
//
//   co_await db.transaction([&](sql::Transaction& tx) -> Task<> {      // starts atomically with the order
//     co_await tx.execute("insert into orders values (?, 'accepted')", id);
//     co_await sagas->start(tx, "order", id, order);
//   });
//
//   // In the reply's event handler, using the handler's transaction:
//   co_await sagas->reply(tx, paid.key(), saga::Reply::done());
//
// Call steps execute only inside run(). Instances that share a database also share its sagas. A saga with running calls
// is leased to one instance, and another takes over if that instance dies or hangs and the lease expires. Commands and
// replies are single transactions and need no lease. An instance that reaches its database but no other service keeps
// its leases, and its calls use up their attempts.
//
// On PostgreSQL and MySQL, leases and timers follow the server's clock. Commands, updates and on_end run again if their
// transaction conflicts with another, so they must have no effect outside it.
//
// A transaction locks the saga that it works on. An instance that freezes meanwhile keeps the lock until the server
// ends its transaction, after 30 s by default. If the server does not confirm a commit, the saga continues as after a
// crash.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "skerry/saga/action.h"
#include "skerry/saga/definition.h"
#include "skerry/saga/reply.h"
#include "skerry/saga/saga_state_machine.h"
#include "skerry/sql/database.h"

namespace skerry::saga {

struct RunnerOptions {
  /// How long a saga with running calls stays with an unresponsive instance. Renewed after a third of this time.
  std::chrono::milliseconds lease{10'000};
  /// The maximum interval between table scans. Scans find work missed because of a clock change, another instance or a
  /// lost wake-up. On PostgreSQL, the interval is at most a second.
  std::chrono::milliseconds sweep{30'000};
  /// The maximum number of sagas with running calls in this process.
  std::size_t max_active = 256;
  /// How long ended sagas are kept. A later reply returns ReplyResult::kUnknown.
  std::chrono::hours keep_ended{24 * 7};
  /// Overrides the wall clock in tests.
  std::function<Time()> now = nullptr;
  /// A saga is stuck once its process has died or frozen during one call this many times in a row. 0 means no limit.
  /// From the third time, the call is retried with backoff and uses up attempts. A graceful stop does not count.
  int max_interruptions = 8;
  /// The size of a saga's data as JSON, up to 8 MiB. A saga that already has more goes on, but its data cannot grow.
  std::size_t max_data_bytes = std::size_t{1} << 20;
};

enum class ReplyResult : std::uint8_t {
  kApplied,
  kIgnored,  ///< The reply is a duplicate, or its step is not waiting for one.
  kUnknown,  ///< The saga does not exist or has been removed.
};

namespace internal {
class RunnerState;
}

/// Thread-safe. The runner must outlive the tasks that use it, and the database must outlive the runner.
class Runner {
 public:
  explicit Runner(sql::Database& database, RunnerOptions options = {});
  ~Runner();
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  /// Creates any missing tables. Call this first.
  Task<> create_tables();

  /// Registers a definition. A name may have several versions. Call this before start(), reply() and run(). Errors:
  /// INVALID_ARGUMENT for an invalid definition, ALREADY_EXISTS for a duplicate name and version.
  template <class T>
  Result<> add(const Definition<T>& definition) {
    return add_erased(definition.erase());
  }

  /// Starts a saga in `tx`, using the highest version of `definition`. Its first commands are published in `tx`, and
  /// its first calls start soon after the commit. The saga joins the current task's trace.
  ///
  /// Errors: ALREADY_EXISTS for a duplicate id; INVALID_ARGUMENT if the id fails valid_id, or the data exceeds
  /// RunnerOptions::max_data_bytes (1 MiB by default, and at most 8 MiB) or is invalid UTF-8; NOT_FOUND for an unknown
  /// definition; INTERNAL if T is not the definition's type; any error of the first commands.
  template <class T>
  SKERRY_COPIES_ARGUMENTS Task<> start(sql::Transaction& tx, std::string definition, std::string id, const T& data) {
    const skerry::internal::JsonPurpose purpose(skerry::internal::JsonPurpose::kStorage);
    return start_erased(tx, std::move(definition), std::move(id), to_json(data), internal::type_of<T>());
  }

  /// Reports the reply to the command that carried `key`. Replies may be duplicated, late or out of order. Those that
  /// do not apply are ignored, and a success reported after its step was abandoned is compensated.
  ///
  /// Errors: INVALID_ARGUMENT for a malformed key; UNAVAILABLE if the saga's definition is not registered in this
  /// process (another instance may have it); any error of the next commands.
  Task<ReplyResult> reply(sql::Transaction& tx, std::string key, Reply reply);
  /// Like reply() above, but if a successful reply is applied, also calls `update` on the saga's data before returning.
  /// T must be the saga's data type.
  template <class T>
  Task<ReplyResult> reply(sql::Transaction& tx, std::string key, Reply reply, std::function<void(T&)> update) {
    return reply_erased(tx, std::move(key), std::move(reply), internal::make_change<T>(std::move(update)));
  }

  /// Cancels a saga: once its running steps finish, every step that may have taken effect is compensated. This also
  /// undoes a completed saga; to prevent that, check state() first in the same transaction. Returns false if the saga
  /// is already being cancelled. Errors: NOT_FOUND; UNAVAILABLE as for reply().
  Task<bool> cancel(sql::Transaction& tx, std::string id, std::string reason);

  /// Immediately retries waiting or stuck steps and resets their attempts. Returns false if there are none. Errors: see
  /// cancel().
  Task<bool> retry(sql::Transaction& tx, std::string id);

  /// Returns the saga's state, or nullopt if it does not exist.
  Task<std::optional<State>> state(sql::Executor& executor, std::string id);

  /// Runs calls and timers until cancelled. Then it cancels running calls and releases their sagas, so that other
  /// instances can take over immediately. Only one run() may be active at a time.
  Task<> run();

  /// Used by skerry/saga/admin.h.
  internal::RunnerState& shared() { return *state_; }

 private:
  Result<> add_erased(internal::AnyDefinition definition);
  Task<> start_erased(sql::Transaction& tx, std::string definition, std::string id, std::string data,
                      internal::TypeId type);
  Task<ReplyResult> reply_erased(sql::Transaction& tx, std::string key, Reply reply, internal::Change change);
  Task<bool> feed(sql::Transaction& tx, std::string id, SagaEvent event);

  std::unique_ptr<internal::RunnerState> state_;
};

}  // namespace skerry::saga
