// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/mysql_connector.h"

#include "skerry/async/blocking.h"
#include "skerry/sql/mysql/session.h"
#include "skerry/sql/mysql/session_settings.h"
#include "skerry/sql/mysql/url.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal::mysql {
namespace {

// The servers of one URL.
struct Servers {
  std::vector<Host> hosts;
  std::shared_ptr<net::TlsClient> tls = nullptr;
};

Result<Servers> servers_of(const std::string& url, const std::string& schema) {
  check_may_block("reading the certificates for MySQL");
  auto hosts = parse_url(url, schema);
  if (!hosts) return fail(std::move(hosts));
  Keywords keywords = hosts->front().keywords;
  if (Result<> valid = check_settings(keywords); !valid) return fail(std::move(valid).error().annotate("MySQL URL"));
  if (keywords["sslmode"] == "disabled") return Servers{*std::move(hosts)};
  auto tls = net::TlsClient::make({.ca = keywords["sslca"],
                                   .certificate = {keywords["sslcert"], keywords["sslkey"]},
                                   .server_name = keywords["sslservername"],
                                   .protocols = {},
                                   .accept_any_server = keywords["sslmode"] != "verifyidentity"});
  if (!tls) return fail(std::move(tls));
  return Servers{*std::move(hosts), *std::move(tls)};
}

class MysqlConnector final : public Connector {
 public:
  MysqlConnector(DatabaseOptions options, Servers primaries, Servers replicas)
      : Connector(std::move(options), std::move(primaries.hosts), std::move(replicas.hosts)),
        primary_tls_(std::move(primaries.tls)),
        replica_tls_(std::move(replicas.tls)) {}

  Task<std::shared_ptr<Connector>> successor(DatabaseOptions options) const override {
    std::shared_ptr<Connector> next = co_await make_connector(std::move(options), role());
    static_cast<MysqlConnector&>(*next).has_seen_database_ = true;
    co_return next;
  }
  std::string_view product() const override { return "MySQL"; }

 private:
  Task<std::unique_ptr<PooledSession>> log_in(Host host) override {
    const std::shared_ptr<net::TlsClient> tls = host.keywords.contains("replica") ? replica_tls_ : primary_tls_;
    std::unique_ptr<Session> session = co_await Session::open(host, options(), tls);
    const bool may_create =
        role() == Role::kPrimary && !has_seen_database_ && host.keywords.at("createdatabase") == "true";
    co_await session->use_database(may_create);
    const auto timeout = options().postgres.connect_timeout;
    co_await apply_settings(*session, host.keywords, timeout);
    if (role() == Role::kPrimary && !has_seen_database_) co_await require_chosen_zone(*session, host.keywords, timeout);
    if (has_seen_database_.exchange(true) || role() != Role::kPrimary) co_return std::move(session);
    const Result<> compared = co_await warn_of_other_defaults(*session, host.keywords, timeout).result();
    if (!compared) {
      log::warning("cannot compare Skerry's session with MySQL's defaults", {{"error", compared.error().to_string()}});
      if (session->busy() || session->lost()) co_await compared.error();
    }
    co_return std::move(session);
  }

  Task<> check_primary(PooledSession& session) override {
    co_await static_cast<Session&>(session).require_writable_server();
  }

  const std::shared_ptr<net::TlsClient> primary_tls_, replica_tls_;
  // A database that vanishes must be reported, not replaced with an empty one.
  std::atomic<bool> has_seen_database_{false};
};

}  // namespace

Task<std::shared_ptr<Connector>> make_connector(DatabaseOptions options, Role role) {
  Servers primaries = co_await blocking([&options] { return servers_of(options.url, options.schema); });
  Result<Servers> replicas = Servers();
  if (role == Role::kReplica)
    replicas =
        co_await blocking([&options] { return servers_of(options.postgres.replica_url, options.schema); }).result();
  if (!replicas) co_return std::move(replicas).error().annotate("replica_url");
  for (Host& host : replicas->hosts) {
    host.keywords["replica"] = "true";
    Result<> inherited = inherit_settings(primaries.hosts.front().keywords, host.keywords);
    if (!inherited) co_return std::move(inherited).error().annotate("replica_url");
  }
  co_return std::make_shared<MysqlConnector>(std::move(options), std::move(primaries), *std::move(replicas));
}

}  // namespace skerry::sql::internal::mysql
