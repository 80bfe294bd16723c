// SPDX-License-Identifier: Apache-2.0
//
// The databases of one test, for suites that run on all engines: SQLite files, schemas on a PostgreSQL server if
// SKERRY_TEST_ENGINE is "postgres", or databases on the MySQL server whose URL it is. Create it outside the runtime and
// before any fork().
#pragma once

#include <cstdlib>
#include <string>
#include <string_view>

#include "skerry/base/ids.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/sql/database.h"
#include "skerry/sql/internal/portable_script.h"
#include "skerry/sql/testing/postgres_server.h"
#include "skerry/sql/upsert.h"

namespace skerry::sql {

class TestDatabases {
 public:
  static Engine configured_engine() { return setting() == "postgres" ? Engine::kPostgres : engine_of(setting()); }

  TestDatabases() { use(configured_engine()); }
  /// For a test of one engine's behaviour.
  void use(Engine engine) {
    url_ = engine == Engine::kPostgres ? PostgresServer::shared().url() : engine == Engine::kMysql ? setting() : "";
  }

  /// The same name leads to the same database.
  DatabaseOptions options(const std::string& name) const {
    return {.path = folder_.path(name), .url = url_, .schema = prefix_ + name};
  }
  Task<std::unique_ptr<Database>> open(const std::string& name) const { return Database::open(options(name)); }

 private:
  static std::string setting() {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no test changes the environment.
    const char* engine = std::getenv("SKERRY_TEST_ENGINE");
    return engine != nullptr ? engine : "";
  }

  disk::TemporaryDirectory folder_;
  std::string prefix_ = random_id();
  std::string url_;
};

/// Runs a script with the placeholders of portable_script(), once per database.
inline Task<> create_test_tables(Database& database, std::string script) {
  co_await database.fill_once(script, [&script](Transaction& tx) { return internal::portable_script(tx, script); });
}

/// PostgreSQL: whether any transaction is waiting for another.
inline Task<bool> is_any_transaction_waiting(Database& database) {
  const auto waiting = co_await database.one<int>("select count(*) from pg_locks where not granted");
  co_return waiting > 0;
}

}  // namespace skerry::sql
