// SPDX-License-Identifier: Apache-2.0
//
// The fixture of the runner tests: a shop of in-memory participants, and a service that runs its sagas on a database.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/async/timeout.h"
#include "skerry/saga/runner.h"
#include "skerry/sql/database.h"
#include "skerry/sql/testing/test_databases.h"
#include "skerry/testing/eventually.h"

namespace skerry::saga {

struct Order {
  std::string item;
  int cents = 0;
  std::string tracking;
};
BOOST_DESCRIBE_STRUCT(Order, (), (item, cents, tracking))

/// A fake participant for test steps: records every call and returns scripted results.
class Shop {
 public:
  /// The next calls with this key return these results in order; later calls succeed.
  void answer(const std::string& key, std::vector<Result<>> answers) {
    const std::lock_guard lock(mutex_);
    answers_[key] = std::move(answers);
  }
  Result<> call(const std::string& key) {
    const std::lock_guard lock(mutex_);
    calls_.push_back(key);
    std::vector<Result<>>& answers = answers_[key];
    if (answers.empty()) return {};
    Result<> answer = std::move(answers.front());
    answers.erase(answers.begin());
    return answer;
  }
  std::vector<std::string> calls() const {
    const std::lock_guard lock(mutex_);
    return calls_;
  }
  std::ptrdiff_t count(const std::string& key) const {
    const std::lock_guard lock(mutex_);
    return std::ranges::count(calls_, key);
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, std::vector<Result<>>> answers_;
  std::vector<std::string> calls_;
};

inline constexpr Retry kFastRetry{
    .max_attempts = 3, .first_delay = std::chrono::milliseconds(1), .max_delay = std::chrono::milliseconds(4)};

/// reserve, charge, then points and logistics concurrently. Each step calls the shop. The outcome goes into `ends`.
inline Definition<Order> call_definition(Shop& shop, int version = 1) {
  Definition<Order> order("order", version);
  const auto call = [&shop](Call<Order>& of) -> Task<> { co_await shop.call(of.key); };  // tidy: allow(capture) copied
  order.step("reserve").run(call).compensate(call).retry(kFastRetry);
  order.step("charge").run(call).compensate(call).retry(kFastRetry);
  order.step("points").run(call).compensate(call).retry(kFastRetry);
  order.beside("logistics").run(call).compensate(call).retry(kFastRetry);
  order.on_end([](sql::Transaction& tx, Ended<Order> ended) -> Task<> {
    co_await tx.execute("insert into ends (id, state, reason, tracking) values (?, ?, ?, ?)", ended.saga,
                        state_name(ended.state), ended.reason, ended.data.tracking);
  });
  return order;
}

/// The same with commands, which are rows of the table `sent`.
inline Definition<Order> command_definition() {
  Definition<Order> order("order", 1);
  const auto send = [](sql::Transaction& tx, Call<Order>& call) -> Task<> {
    co_await tx.execute("insert into sent (\"key\") values (?)", call.key);
  };
  for (const char* step : {"reserve", "charge"}) order.step(step).run(send).compensate(send).retry(kFastRetry);
  order.on_end([](sql::Transaction& tx, Ended<Order> ended) -> Task<> {
    co_await tx.execute("insert into ends (id, state, reason, tracking) values (?, ?, ?, ?)", ended.saga,
                        state_name(ended.state), ended.reason, ended.data.tracking);
  });
  return order;
}

class RunnerTest : public ::testing::Test {
 protected:
  /// Opens the database of the test.
  Task<std::unique_ptr<sql::Database>> open() {
    auto db = co_await databases_.open("order.db");
    co_await sql::create_test_tables(
        *db,
        "create table ends (id text, state text, reason text, tracking text, position {serial}) {strict};"
        "create table sent (position {serial}, \"key\" text) {strict};");
    co_return std::move(db);
  }

  /// Runs body(), a Task<>, on a runtime of two workers, for at most a minute.
  template <class F>
  static void run(F body) {
    Runtime runtime({.workers = 2});
    const Result<> result = runtime.run([&]() -> Task<> { co_await with_timeout(std::chrono::seconds(60), body()); });
    EXPECT_TRUE(result.has_value()) << result.error().to_string();
  }

  /// Runs body(db, runner), a Task<>, concurrently with the runner's loop.
  template <class F>
  void run_with(const Definition<Order>& definition, F body, RunnerOptions options = {}) {
    run([&]() -> Task<> {
      auto db = co_await open();
      Runner runner(*db, options);
      co_await runner.create_tables();
      co_await runner.add(definition);
      (void)co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go([&]() { return runner.run(); });
        const Result<> ended = co_await body(*db, runner).result();
        EXPECT_TRUE(ended.has_value()) << ended.error().to_string();
        scope.cancel();
      }).result();
    });
  }

  static Task<> start(sql::Database& db, Runner& runner, std::string id) {
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      co_await runner.start(tx, "order", id, Order{.item = "pear", .cents = 120});
    });
  }
  static Task<ReplyResult> reply(sql::Database& db, Runner& runner, std::string key, Reply reply) {
    return db.transaction([&runner, key = std::move(key), reply = std::move(reply)](sql::Transaction& tx) {
      return runner.reply(tx, key, reply);
    });
  }

  /// Waits until the saga is in the state.
  static Task<> until(sql::Database& db, Runner& runner, std::string id, State wanted) {
    co_await skerry::testing::eventually([&]() -> Task<bool> { co_return co_await runner.state(db, id) == wanted; });
  }
  /// Waits until `count` commands were sent and returns their keys.
  static Task<std::vector<std::string>> sent(sql::Database& db, std::size_t count) {
    std::vector<std::string> keys;
    co_await skerry::testing::eventually([&]() -> Task<bool> {
      keys = co_await db.query<std::string>("select \"key\" from sent order by position");
      co_return keys.size() >= count;
    });
    co_return keys;
  }
  static Task<std::vector<std::string>> ends(sql::Database& db) {
    return db.query<std::string>("select id || ' ' || state || ' ' || reason from ends order by position");
  }

  sql::TestDatabases databases_;
};

}  // namespace skerry::saga
