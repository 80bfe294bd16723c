// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/kafka/kafka_command.h"

#include <functional>
#include <utility>

#include "platform/hosting/server_process.h"
#include "platform/kafka/server.h"
#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/kafka/properties.h"
#include "skerry/telemetry/log.h"

namespace skerry::cmd {
namespace {

constexpr std::chrono::milliseconds kUsersFileInterval{500};

// Blocks.
Result<platform::kafka::SaslOptions> read_sasl_options(const KafkaCommand& command) {
  platform::kafka::SaslOptions sasl{.required = command.sasl || !command.users_file.empty(),
                                    .super_users = command.super_users};
  if (!sasl.required && !sasl.super_users.empty())
    return fail(Error::invalid_argument("--super-user has no effect without logins; add --users FILE or --sasl"));
  if (command.users_file.empty()) return sasl;
  const auto invalid = [&](const std::string& problem) {
    return fail(Error::invalid_argument("--users {}: {}; the file needs one NAME=PASSWORD per line", command.users_file,
                                        problem));
  };
  const Result<std::string> text = disk::PosixDisk().read(command.users_file, 0, kafka::kMaxPropertiesFileBytes + 1);
  if (!text) return invalid(text.error().message());
  if (text->size() > kafka::kMaxPropertiesFileBytes)
    return invalid(fmt::format("larger than {} bytes", kafka::kMaxPropertiesFileBytes));
  Result<kafka::Properties> passwords = kafka::parse_properties(*text);
  if (!passwords) return invalid(passwords.error().message());
  sasl.passwords = *std::move(passwords);
  return sasl;
}

// A change counts once two readings agree, so that a file that is being written locks nobody out.
Task<> follow_users_file(const KafkaCommand* command, platform::kafka::Server* server, kafka::Properties applied) {
  kafka::Properties previous = applied;
  const std::function<Task<>()> look([&]() -> Task<> {
    const platform::kafka::SaslOptions read = co_await blocking([&] { return read_sasl_options(*command); });
    if (std::exchange(previous, read.passwords) != read.passwords || read.passwords == applied) co_return;
    co_await server->set_passwords(read.passwords);
    applied = read.passwords;
    log::info("reloaded the users", {{"file", command->users_file}});
  });
  for (std::string reported;;) {
    co_await sleep(kUsersFileInterval);
    const Result<> looked = co_await look().result();
    const std::string problem = looked ? std::string() : looked.error().message();
    if (std::exchange(reported, problem) == problem || looked) continue;
    log::error("cannot reload the users; keeping the previous ones", {{"error", problem}});
  }
}

}  // namespace

int run_kafka(const KafkaCommand& command) {
  return platform::run_server(
      server_process_options("kafka", command), [&](platform::ServerProcess& process) -> Task<> {
        platform::kafka::ServerOptions options{.data_directory = command.data.string()};
        options.listen = co_await platform::address_of(command.listen);
        options.tls = co_await make_tls_server(command.tls);
        if (!command.advertise.empty()) options.advertise = co_await net::HostPort::parse(command.advertise);
        options.auto_create_topics = command.auto_create_topics;
        options.max_connections = command.max_connections;
        options.default_partitions = command.default_partitions;
        options.log.defaults.retention = std::chrono::milliseconds(command.retention_ms);
        options.log.defaults.retention_bytes = command.retention_bytes;
        if (!command.flush) options.log.durability = platform::kafka::log::Durability::kPageCache;
        options.log.maintenance_interval = std::chrono::milliseconds(command.maintenance_interval_ms);
        options.sasl = co_await blocking([&] { return read_sasl_options(command); });
        const kafka::Properties passwords = options.sasl.passwords;
        options.groups.initial_rebalance_delay = std::chrono::milliseconds(command.group_initial_delay_ms);
        options.metrics = &process.telemetry().metrics();
        std::unique_ptr<platform::kafka::Server> server = co_await platform::kafka::Server::open(std::move(options));
        co_await with_scope([&](Scope& scope) -> Task<> {
          scope.go([&] { return server->run(); });
          const std::string_view durability = command.flush ? "" : ", page cache only: a power failure loses records";
          process.announce(fmt::format("broker {}{}", server->url(), durability));
          if (command.users_file.empty()) {
            co_await process.stop_requested();
          } else {
            co_await race(process.stop_requested(), follow_users_file(&command, server.get(), passwords));
          }
          co_await server->stop(platform::kServerGrace);
        });
      });
}

}  // namespace skerry::cmd
