// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/servers/databases.h"

#include <fmt/format.h>

#include <utility>

#include "platform/simulator_engine/servers/stand_in.h"
#include "platform/simulator_engine/stage/sqlite_disk.h"
#include "skerry/async/sleep.h"
#include "skerry/base/ids.h"
#include "skerry/sql/backend/simulated_servers.h"
#include "skerry/sql/pool/host.h"
#include "skerry/sql/postgres/libpq.h"

namespace skerry::platform::simulator {
namespace {

constexpr std::uint16_t kPrimaryPort = 5432;
constexpr std::uint16_t kReplicaPort = 5433;
constexpr Millis kConnectRetryDelay{50};

constinit thread_local sql::internal::SimulatedServers* these_servers = nullptr;

}  // namespace

Result<> prepare_postgres() {
  if (Result<std::filesystem::path> made = empty_postgres_files(); !made) return fail(std::move(made));
  return pg::load_libpq();
}

class Databases::Servers final : public sql::internal::SimulatedServers {
 public:
  Servers(Stage& stage, Node& node, const SqlListeners& listeners)
      : stage_(stage), node_(node), listeners_(listeners) {}

  void redirect(sql::DatabaseOptions& options) override {
    Machine& service = *Stage::current_node()->machine;
    const Stage::Acting simulator(nullptr);
    is_used_ = true;
    service.has_replica |= !options.postgres.replica_url.empty();
    if (sql::engine_of(options.url) == sql::Engine::kPostgres) return redirect_to_postgres(service, options);
    if (options.url == sql::internal::kStandInUrl) return;
    stage_.remark(
        "SQLite stood in for MySQL, with a server's faults, but with SQLite's dialect and one writer at a time. Code "
        "for the real engine alone did not run.");
    service.store = Store::kStandIn;
    options.url = service.database = sql::internal::kStandInUrl;
  }

  Task<std::unique_ptr<sql::internal::Backend>> open_stand_in(
      sql::DatabaseOptions options, std::unique_ptr<sql::internal::Backend>* replicas) override {
    const std::function<std::string()> replica_file = [this, service = Stage::current_node()->machine] {
      return copies_.contains(service->name) ? copies_.at(service->name) : service->database;
    };
    if (replicas != nullptr) *replicas = co_await simulator::open_stand_in(&node_, options, replica_file);
    co_return co_await simulator::open_stand_in(&node_, std::move(options));
  }

  std::optional<std::chrono::system_clock::time_point> time_of_stand_in() override {
    if (Stage::current_node()->machine->store != Store::kStandIn) return std::nullopt;
    return stage_.true_time();
  }

  Task<std::unique_ptr<pg::Transport>> connect(sql::internal::Host host, skerry::internal::IoWatch* watch) override {
    Node& client = *Stage::current_node();
    co_await sleep(Millis(1 + random_below(3)));
    for (; !reaches(client, node_); co_await sleep(kConnectRetryDelay)) {
      if (node_.runtime == nullptr && node_.life > 0) co_await Error::unavailable("connection to PostgreSQL refused");
    }
    co_return relay_->connect(client, host.port == kReplicaPort, *watch);
  }

 private:
  friend class Databases;

  void redirect_to_postgres(Machine& service, sql::DatabaseOptions& options) {
    if (!relay_) {
      if (const Result<> prepared = prepare_postgres(); !prepared) stage_.end(kValidTest, prepared.error().message());
      relay_ = std::make_unique<PostgresRelay>(stage_, node_, listeners_);
    }
    const auto url_of = [this](std::uint16_t port) {
      return fmt::format("postgres://{}/simulated", node_.host->address(port).to_string());
    };
    options.url = url_of(kPrimaryPort);
    if (!options.postgres.replica_url.empty()) options.postgres.replica_url = url_of(kReplicaPort);
    options.postgres.session_state = options.postgres.session_state.value_or(true);
    if (std::exchange(service.store, Store::kPostgres) == Store::kPostgres) return;
    service.read = [this, schema = options.schema.empty() ? "public" : options.schema](
                       const std::string& sql, const std::vector<sql::Value>& arguments) {
      const Stage::Acting simulator(nullptr);
      return relay_->read(schema, sql, arguments);
    };
  }

  Stage& stage_;
  Node& node_;
  const SqlListeners& listeners_;
  bool is_used_ = false;
  std::unique_ptr<PostgresRelay> relay_;
  /// By service: the file of a replica that lags.
  std::map<std::string, std::string> copies_;
  int copy_count_ = 0;
};

Databases::Databases(Stage& stage, Node& node, const SqlListeners& listeners)
    : servers_(std::make_unique<Servers>(stage, node, listeners)) {
  these_servers = servers_.get();
}

Databases::~Databases() = default;

bool Databases::is_used() const { return servers_->is_used_; }

PostgresRelay* Databases::postgres() const { return servers_->relay_.get(); }

void Databases::begin_lag(Machine& service) {
  const Stage::Acting simulator(nullptr);
  if (service.store == Store::kPostgres) return postgres()->begin_lag(service);
  const auto [copy, is_new] =
      servers_->copies_.try_emplace(service.name, fmt::format("{}.{}", service.database, ++servers_->copy_count_));
  if (is_new) copy_sqlite_database(service, service.database, copy->second);
}

void Databases::end_lag(const Machine& service) {
  if (service.store == Store::kPostgres) postgres()->end_lag(service);
  servers_->copies_.erase(service.name);
}

}  // namespace skerry::platform::simulator

skerry::sql::internal::SimulatedServers* skerry::sql::internal::linked_simulated_servers() {
  return platform::simulator::Stage::current_node() != nullptr ? platform::simulator::these_servers : nullptr;
}
