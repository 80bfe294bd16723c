// SPDX-License-Identifier: Apache-2.0
//
// suites_test.py starts the server, and names it in SKERRY_TEST_ENGINE.
#pragma once

#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/sql/testing/engine_test.h"

namespace skerry::sql {

using namespace std::chrono_literals;

class Mysql : public EngineTest {
 protected:
  void with_counter(const std::function<Task<>(Database&)>& body) {
    with_database([&](Database& db) -> Task<> {
      co_await create_counter(db);
      co_await body(db);
    });
  }
  static Task<> create_counter(Database& db) {
    return db.migrate(
        {{1, "t",
          "create table t (k varchar(20) primary key, v bigint check (v >= 0)); insert into t values ('n', 0)"}});
  }
  static Task<int> counter(Executor& db) { return db.exactly_one<int>("select v from t where k = 'n'"); }
  /// Loses updates unless the transaction is isolated.
  static Task<> increment(Transaction& tx) {
    const int value = co_await counter(tx);
    co_await tx.execute("update t set v = ? where k = 'n'", value + 1);
  }
  static Task<> until_true(Database& db, std::string sql) {
    while (!co_await db.exactly_one<bool>(sql)) co_await sleep(5ms);
  }

  bool is_mariadb() const { return url_.starts_with("mariadb"); }
  static std::string address_of(const std::string& url) { return url.substr(url.find('@') + 1); }
  std::uint16_t port() const { return static_cast<std::uint16_t>(std::stoi(url_.substr(url_.rfind(':') + 1))); }
  std::string url_through(std::uint16_t proxy) const {
    return fmt::format("{}:{}?ssl-mode=disabled", url_.substr(0, url_.rfind(':')), proxy);
  }
  Task<std::unique_ptr<Database>> open(std::string url) const {
    DatabaseOptions options = options_;
    options.url = std::move(url);
    return Database::open(std::move(options));
  }

  const std::string url_ = options_.url;
};

}  // namespace skerry::sql
