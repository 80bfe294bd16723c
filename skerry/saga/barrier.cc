// SPDX-License-Identifier: Apache-2.0
#include "skerry/saga/barrier.h"

#include <boost/describe/class.hpp>

#include "skerry/base/clock.h"
#include "skerry/base/utf8.h"
#include "skerry/durable/internal/alarm.h"
#include "skerry/durable/internal/retention.h"
#include "skerry/sql/internal/portable_script.h"
#include "skerry/sql/upsert.h"

namespace skerry::saga {
namespace {

constexpr std::chrono::seconds kBarrierPruneInterval{600};
constexpr durable::OldRows kBarrierRows{"skerry_saga_barrier", "run", "changed_ms"};

struct Remembered {
  std::string state;
  std::string reason;
};
BOOST_DESCRIBE_STRUCT(Remembered, (), (state, reason))

std::int64_t to_ms(std::chrono::system_clock::time_point time) {
  return std::chrono::floor<std::chrono::milliseconds>(time).time_since_epoch().count();
}

std::string run_of(const Key& key) { return Key{key.saga, key.step}.text(); }

// Reads a run's row, and makes other transactions on the run wait. On a server, an unknown run gets a row without a
// state, so that there is something to lock.
Task<std::optional<Remembered>> lock_run(sql::Transaction& tx, std::string run) {
  if (tx.engine() == sql::Engine::kSqlite) {
    co_return co_await tx.one<Remembered>("select state, reason from skerry_saga_barrier where run = ?", run);
  }
  if (tx.engine() == sql::Engine::kMysql) {
    co_await tx.execute("insert into skerry_saga_barrier values (?, '', '', ?) on duplicate key update run = run", run,
                        to_ms(system_now()));
    co_return co_await tx.one<Remembered>("select state, reason from skerry_saga_barrier where run = ? and state <> ''",
                                          run);
  }
  auto known = co_await tx.one<Remembered>(
      "insert into skerry_saga_barrier as b values (?, '', '', ?) "
      "on conflict (run) do update set state = b.state returning state, reason",
      run, to_ms(system_now()));
  if (known && known->state.empty()) known.reset();
  co_return known;
}

Task<> write(sql::Transaction& tx, std::string run, std::string state, std::string reason) {
  if (tx.engine() != sql::Engine::kSqlite) {
    // A text column takes only UTF-8 without NUL.
    append_valid_utf8(reason, std::exchange(reason, {}));
    std::erase(reason, '\0');
  }
  co_await tx.execute(
      sql::upsert(
          tx,
          "insert into skerry_saga_barrier values (?, ?, ?, ?) on conflict (run) do update set state = excluded.state, "
          "reason = excluded.reason, changed_ms = excluded.changed_ms"),
      std::move(run), std::move(state), std::move(reason), to_ms(system_now()));
}

}  // namespace

Task<> Barrier::create_tables() {
  co_await database_.fill_once("skerry_saga_barrier_1", [](sql::Transaction& tx) -> Task<> {
    co_await sql::internal::portable_script(
        tx,
        "create table skerry_saga_barrier (run {key} primary key, state text not null, reason {text} not null, "
        "changed_ms {int64} not null) {clustered};"
        "create index skerry_saga_barrier_by_age on skerry_saga_barrier (changed_ms);");
  });
}

Task<std::optional<Reply>> Barrier::recall(sql::Transaction& tx, Key key) {
  const std::optional<Remembered> known = co_await lock_run(tx, run_of(key));
  if (!key.compensates()) {
    if (!known) co_return std::nullopt;
    if (known->state == "done") co_return Reply::done();
    co_return Reply::refused(known->reason);
  }
  if (known && known->state == "done") co_return std::nullopt;
  if (!known) co_await write(tx, run_of(key), "compensated", "it was compensated before it ran");
  co_return Reply::done();
}

Task<> Barrier::remember(sql::Transaction& tx, Key key, Reply reply) {
  if (reply.outcome == Reply::Outcome::kFailed) co_return;
  const bool done = reply.outcome == Reply::Outcome::kDone;
  if (!key.compensates()) {
    co_await write(tx, run_of(key), done ? "done" : "refused", reply.reason);
  } else if (done) {
    co_await write(tx, run_of(key), "compensated", "it was compensated");
  }
}

Task<std::int64_t> Barrier::prune(std::chrono::system_clock::time_point horizon) {
  return durable::delete_oldest(database_, kBarrierRows, to_ms(horizon), kMaxPrunedKeys);
}

Task<> Barrier::keep_pruned(std::chrono::milliseconds retention) {
  durable::Retention expiry(database_, kBarrierRows, retention);
  co_await durable::keep_pruning(kBarrierPruneInterval, "cannot remove old saga steps", [&]() -> Task<bool> {
    const std::int64_t before_ms = co_await expiry.horizon(to_ms(system_now()));
    co_return co_await durable::delete_oldest(database_, kBarrierRows, before_ms, kMaxPrunedKeys) == kMaxPrunedKeys;
  });
}

}  // namespace skerry::saga
