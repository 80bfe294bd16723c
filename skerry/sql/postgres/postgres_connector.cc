// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/postgres_connector.h"

#include "skerry/base/internal/number.h"

namespace skerry::sql::internal::postgres {
namespace {

class PostgresConnector final : public Connector {
 public:
  PostgresConnector(DatabaseOptions options, std::vector<Host> primaries, std::vector<Host> replicas,
                    std::shared_ptr<Timelines> timelines)
      : Connector(std::move(options), std::move(primaries), std::move(replicas)), timelines_(std::move(timelines)) {}

  Task<std::shared_ptr<Connector>> successor(DatabaseOptions options) const override {
    co_return co_await make_connector(std::move(options), role(), timelines_);
  }
  std::string_view product() const override { return "PostgreSQL"; }
  std::chrono::steady_clock::time_point last_failover() const override { return timelines_->last_failover(); }

 private:
  Task<std::unique_ptr<PooledSession>> log_in(Host host) override {
    co_return co_await Session::open(std::move(host), options());
  }
  Task<> check_primary(PooledSession& session) override {
    return timelines_->check(static_cast<Session&>(session), options().postgres.connect_timeout);
  }

  const std::shared_ptr<Timelines> timelines_;
};

}  // namespace

Result<std::shared_ptr<Connector>> make_connector(DatabaseOptions options, Role role,
                                                  std::shared_ptr<Timelines> timelines) {
  auto primaries = parse_hosts(options.url);
  if (!primaries) return fail(std::move(primaries));
  auto replicas = role == Role::kReplica ? parse_hosts(options.postgres.replica_url) : std::vector<Host>();
  if (!replicas) return fail(std::move(replicas).error().annotate("replica_url"));
  if (role == Role::kPrimary && primaries->size() > 1) {
    for (Host& host : *primaries) host.keywords.emplace("target_session_attrs", "read-write");
  }
  Keywords& keywords = primaries->front().keywords;
  if (keywords["options"].contains("search_path")) options.schema.clear();
  if (const int seconds = parse_number<int>(keywords["connect_timeout"]).value_or(0); seconds > 0) {
    options.postgres.connect_timeout = std::chrono::seconds(seconds);
  }
  return std::make_shared<PostgresConnector>(std::move(options), *std::move(primaries), *std::move(replicas),
                                             std::move(timelines));
}

}  // namespace skerry::sql::internal::postgres
