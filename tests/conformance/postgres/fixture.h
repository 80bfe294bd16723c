// SPDX-License-Identifier: Apache-2.0
//
// The runtime runs on its own threads, so that a test can block on psql or a restart while the pool stays at work.
#pragma once

#include <gtest/gtest.h>

#include <future>
#include <source_location>
#include <stdexcept>
#include <thread>

#include "skerry/async/go.h"
#include "skerry/async/sync.h"
#include "skerry/sql/database.h"
#include "skerry/sql/testing/marks.h"
#include "skerry/sql/testing/postgres_server.h"

namespace skerry::sql {

using namespace std::chrono_literals;

class PostgresTest : public ::testing::Test {
 protected:
  using Where = std::source_location;

  ~PostgresTest() override {
    stop_.set();
    thread_.join();
  }

  std::future<Result<>> start(Task<> task, std::size_t worker = 0) {
    std::promise<Result<>> promise;
    auto future = promise.get_future();
    go_on(
        runtime_.worker(worker % runtime_.worker_count()), "test",
        [](Task<> work, std::promise<Result<>> done) -> Task<> {
          Result<> result = co_await work.result();
          done.set_value(std::move(result));
        },
        std::move(task), std::move(promise));
    return future;
  }

  template <class T>
  static Task<> discard(Task<T> task) {
    co_await std::move(task);
  }

  /// Waits for the task, and ends the test if it fails.
  void await(Task<> task, Where where = Where::current()) {
    const Result<> done = start(std::move(task)).get();
    if (!done) throw std::runtime_error(fmt::format("line {}: {}", where.line(), done.error().to_string()));
  }
  template <class T>
  T await(Task<T> task, Where where = Where::current()) {
    std::optional<T> value;
    await(store(std::move(task), &value), where);
    return *std::move(value);
  }

  /// Unlike an Error, it may be dropped, because it has been checked.
  struct ExpectedError : Error {};
  template <class T>
  ExpectedError expect_error(Code code, Task<T> task, Where where = Where::current()) {
    return expect_error(code, start(discard(std::move(task))).get(), where);
  }
  static ExpectedError expect_error(Code code, const Result<>& result, Where where = Where::current()) {
    if (result) throw std::runtime_error(fmt::format("line {}: expected {}", where.line(), code_name(code)));
    EXPECT_EQ(code_name(result.error().code()), code_name(code))
        << "line " << where.line() << ": " << result.error().to_string();
    EXPECT_FALSE(result.error().to_string().contains(PostgresServer::password()));
    return {result.error()};
  }

  /// Runs `count` tasks concurrently on all workers.
  void run_all(std::size_t count, const std::function<Task<>()>& make_task) {
    std::vector<std::future<Result<>>> running;
    for (std::size_t i = 0; i < count; ++i) running.push_back(start(make_task(), i));
    for (auto& future : running) {
      const Result<> done = future.get();
      EXPECT_TRUE(done) << done.error().to_string();
    }
  }

  /// Opens a database that has the table `t` and outlives the runtime.
  Database& open(DatabaseOptions options = {}) {
    if (options.url.empty()) options.url = url_;
    Database& db = *databases_.emplace_back(await(Database::open(std::move(options))));
    await(db.migrate({{1, "t", "create table t (k text primary key, v bigint constraint positive check (v >= 0))"}}));
    return db;
  }

  std::string psql(const std::string& sql) const { return PostgresServer::psql(url_, sql); }
  static void wait_until(const std::function<bool()>& condition) {
    PostgresServer::shared().process().wait_until(condition);
  }
  /// Waits until the server has `count` of our connections that match the condition.
  void wait_for_sessions(int count, const std::string& condition = "true") const {
    wait_until(
        [&] { return psql("select count(*) " + our_sessions() + " and " + condition) == std::to_string(count); });
  }
  static std::string our_sessions() {
    return "from pg_stat_activity where datname = current_database() and application_name = 'skerry'";
  }
  static void wait_until_idle(const Database& db) {
    wait_until([&] {
      const DatabaseStats stats = db.stats();
      return stats.connections == stats.idle_connections;
    });
  }
  /// The URL of the test's database behind a proxy.
  std::string url_through(std::uint16_t port) const {
    return PostgresServer::url_at(fmt::format("127.0.0.1:{}", port), url_.substr(url_.rfind('/') + 1));
  }

  /// Loses updates unless the transaction is isolated.
  static Task<> increment(Transaction& tx) {
    const auto value = co_await tx.one<int>("select v from t where k = 'n'");
    co_await tx.execute("insert into t values ('n', ?) on conflict (k) do update set v = excluded.v",
                        value.value_or(0) + 1);
  }
  int counter(Database& db, Where where = Where::current()) {
    return await(db.one<int>("select v from t where k = 'n'"), where).value_or(0);
  }

  const std::string url_ = PostgresServer::shared().create_database();
  std::vector<std::unique_ptr<Database>> databases_;
  Runtime runtime_{{.workers = 2, .on_deadlock = OnDeadlock::kIgnore}};

 private:
  template <class T>
  static Task<> store(Task<T> task, std::optional<T>* value) {
    value->emplace(co_await std::move(task));
  }

  Event stop_;
  std::thread thread_{[this] { (void)runtime_.run([this]() -> Task<> { co_await stop_.wait(); }); }};
};

}  // namespace skerry::sql
