// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/postgres_backend.h"

#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/pool/pooled_backend.h"
#include "skerry/sql/postgres/postgres_connector.h"
#include "skerry/sql/postgres/postgres_listener.h"
#include "skerry/sql/postgres/postgres_turn.h"

namespace skerry::sql::internal::postgres {
namespace {

class PostgresBackend final : public PooledBackend {
 public:
  using PooledBackend::PooledBackend;

  Task<> connect() {
    co_await pool_->connect();
    const std::string schema = pool_->connector()->options().schema;
    if (schema.empty()) co_return;
    co_await transaction({.lock = "skerry_create_schema"}, [&](Transaction& tx) -> Task<> {
      // IF NOT EXISTS would need the CREATE privilege even if the schema exists.
      const auto found = co_await tx.one("select 1 from pg_namespace where nspname = ?", schema);
      if (!found) co_await tx.execute("create schema " + quote_identifier(schema));
    });
  }

  Task<std::unique_ptr<Listener>> listen(std::vector<std::string> channels) override {
    return open_listener(pool_, std::move(channels));
  }

 private:
  std::unique_ptr<PooledTurn> start_turn(PooledSession& session, const DatabaseOptions& database,
                                         const TransactionOptions& options) override {
    return std::make_unique<PostgresTurn>(static_cast<Session&>(session), database, options);
  }
};

}  // namespace

Task<std::unique_ptr<Backend>> open_primary(DatabaseOptions options) {
  auto backend = std::make_unique<PostgresBackend>(co_await make_connector(std::move(options), Role::kPrimary));
  co_await backend->connect();
  co_return std::move(backend);
}

Task<std::unique_ptr<Backend>> open_replicas(DatabaseOptions options) {
  co_return std::make_unique<PostgresBackend>(co_await make_connector(std::move(options), Role::kReplica));
}

}  // namespace skerry::sql::internal::postgres
