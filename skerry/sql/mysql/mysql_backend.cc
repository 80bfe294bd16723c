// SPDX-License-Identifier: Apache-2.0
//
// The MySQL backend, and the function by which skerry::sql finds it.
#include "skerry/sql/backend/hazard.h"
#include "skerry/sql/backend/linked_mysql.h"
#include "skerry/sql/mysql/migration.h"
#include "skerry/sql/mysql/mysql_connector.h"
#include "skerry/sql/mysql/mysql_turn.h"
#include "skerry/sql/mysql/script.h"
#include "skerry/sql/pool/pooled_backend.h"
#include "skerry/sql/sqlite/error.h"

namespace skerry::sql::internal::mysql {
namespace {

class MysqlBackend final : public PooledBackend {
 public:
  using PooledBackend::PooledBackend;

  Task<> connect() { return pool_->connect(); }
  Task<std::unique_ptr<Listener>> listen(std::vector<std::string>) override {
    co_return needs_postgres("LISTEN", "MySQL");
  }

 private:
  std::unique_ptr<PooledTurn> start_turn(PooledSession& session, const DatabaseOptions& database,
                                         const TransactionOptions& options) override {
    return std::make_unique<MysqlTurn>(static_cast<Session&>(session), database, options);
  }
};

Task<std::unique_ptr<Backend>> open_primary(DatabaseOptions options) {
  if (const std::string& zone = options.postgres.time_zone; !zone.empty() && zone != "UTC" && zone != "+00:00") {
    co_await report_hazard(
        options.strict, fmt::format("with the time zone {}, MySQL shifts each Timestamp against now() and in "
                                    "timestamp columns; replace PostgresOptions::time_zone with time-zone in the URL",
                                    zone));
  }
  auto backend = std::make_unique<MysqlBackend>(co_await make_connector(std::move(options), Role::kPrimary));
  co_await backend->connect();
  co_return std::move(backend);
}

Task<std::unique_ptr<Backend>> open_replicas(DatabaseOptions options) {
  co_return std::make_unique<MysqlBackend>(co_await make_connector(std::move(options), Role::kReplica));
}

constexpr MysqlEngine kEngine{open_primary, open_replicas, split_migration, apply_migration};

}  // namespace
}  // namespace skerry::sql::internal::mysql

const skerry::sql::internal::MysqlEngine* skerry::sql::internal::skerry_mysql_engine() { return &mysql::kEngine; }
