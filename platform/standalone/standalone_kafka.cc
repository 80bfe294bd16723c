// SPDX-License-Identifier: Apache-2.0
#include "platform/standalone/standalone_kafka.h"

#include <utility>

#include "platform/hosting/server_process.h"
#include "platform/hosting/users_file.h"
#include "platform/kafka/server.h"
#include "platform/standalone/foreign_data.h"
#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/kafka/properties.h"

namespace skerry::platform {
namespace {

// Blocks.
Result<kafka::SaslOptions> read_sasl_options(const KafkaCommand& command) {
  kafka::SaslOptions sasl{.required = command.sasl || !command.users_file.empty(), .super_users = command.super_users};
  if (!sasl.required && !sasl.super_users.empty())
    return fail(Error::invalid_argument("--super-user has no effect without logins; add --users FILE or --sasl"));
  if (command.users_file.empty()) return sasl;
  Result<skerry::kafka::Properties> passwords = read_users_file(command.users_file);
  if (!passwords) return fail(std::move(passwords));
  sasl.passwords = *std::move(passwords);
  return sasl;
}

}  // namespace

int run_kafka(const KafkaCommand& command) {
  return run_server(server_process_options("kafka", command), [&](ServerProcess& process) -> Task<> {
    kafka::ServerOptions options{.data_directory = command.data.string()};
    options.listen = co_await address_of(command.listen);
    options.tls = co_await make_tls_server(command.tls);
    if (!command.advertise.empty()) options.advertise = co_await net::HostPort::parse(command.advertise);
    options.auto_create_topics = command.auto_create_topics;
    options.set_limits(command.limits);
    options.default_partitions = command.default_partitions;
    options.log.defaults.retention = std::chrono::milliseconds(command.retention_ms);
    options.log.defaults.retention_bytes = command.retention_bytes;
    if (!command.flush) options.log.durability = kafka::log::Durability::kPageCache;
    options.log.maintenance_interval = std::chrono::milliseconds(command.maintenance_interval_ms);
    options.sasl = co_await blocking([&] { return read_sasl_options(command); });
    const skerry::kafka::Properties passwords = options.sasl.passwords;
    options.groups.initial_rebalance_delay = std::chrono::milliseconds(command.group_initial_delay_ms);
    options.metrics = &process.telemetry().metrics();
    co_await refuse_foreign_data(command.data, {"cluster_id"});
    std::unique_ptr<kafka::Server> server = co_await kafka::Server::open(std::move(options));
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return server->run(); });
      const std::string_view durability = command.flush ? "" : ", page cache only: a power failure loses records";
      process.announce(fmt::format("broker {}{}", server->url(), durability));
      if (command.users_file.empty()) {
        co_await process.stop_requested();
      } else {
        const auto apply = [&server](skerry::kafka::Properties read) { return server->set_passwords(std::move(read)); };
        co_await race(process.stop_requested(), follow_users_file(command.users_file, passwords, apply));
      }
      co_await server->stop(kServerGrace);
    });
  });
}

}  // namespace skerry::platform
