// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/postgres_backend.h"

#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/pool/pooled_backend.h"
#include "skerry/sql/postgres/postgres_connector.h"
#include "skerry/sql/postgres/postgres_listener.h"
#include "skerry/sql/postgres/postgres_turn.h"
#include "skerry/sql/postgres/shared_reads.h"

namespace skerry::sql::internal::postgres {
namespace {

class PostgresBackend final : public PooledBackend {
 public:
  explicit PostgresBackend(std::shared_ptr<Connector> connector) : PooledBackend(std::move(connector)) {
    const std::size_t max_reads = pool_->connector()->options().postgres.max_shared_reads;
    if (max_reads > 1) shared_reads_ = std::make_shared<SharedReads>(pool_, max_reads);
  }

  Task<std::vector<Row>> fetch(Call call, RowCheck check) override {
    const auto alone = [this, check](Call single, bool is_retry) {
      if (is_retry) count_retry();
      return PooledBackend::fetch(std::move(single), check);
    };
    return shared_reads_ ? shared_reads_->fetch(std::move(call), alone) : alone(std::move(call), false);
  }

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

  std::shared_ptr<SharedReads> shared_reads_;  // null unless reads may share connections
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
