// SPDX-License-Identifier: Apache-2.0
//
// The embedded Kafka broker: serves the Kafka protocol on one port, backed by one durable log. Only one process at a
// time can use a data directory.
//
//   auto server = co_await kafka::Server::open({.data_directory = ".skerry/kafka", .listen = address});
//   co_await with_scope([&](Scope& scope) -> Task<> {
//     scope.go([&] { return server->run(); });
//     fmt::print("{}\n", server->url());
//     co_await stop_requested.wait();
//     co_await server->stop(10s);  // makes run() return
//   });
//
// An acknowledged record is on disk, unless LogOptions::durability relaxes that. Without ServerOptions::sasl and
// ServerOptions::tls, any client that reaches the port has full access, so keep it on the loopback interface.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "platform/kafka/broker_limits.h"
#include "platform/kafka/group_options.h"
#include "platform/kafka/log_options.h"
#include "platform/kafka/sasl_options.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/net/address.h"
#include "skerry/net/tls.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::kafka {

class Acceptor;
struct Broker;
class BrokerMetrics;
class GroupCoordinator;
class Users;
namespace log {
class LogStore;
}

struct ServerOptions {
  /// Created if it does not exist.
  std::string data_directory;
  /// With port 0, the system chooses a free port; see Server::address().
  net::Address listen;
  /// The address advertised to clients. If unset, each client is given the IP address that it connected to.
  std::optional<net::HostPort> advertise = std::nullopt;
  /// Null disables TLS.
  std::shared_ptr<net::TlsServer> tls = nullptr;
  /// Creates a missing topic when a client requests its metadata or produces to it.
  bool auto_create_topics = true;
  /// If set, no topic can be created. It gets the name of each that a client asks for, and returns the reason.
  std::function<std::string(const std::string&)> refuse_topic = nullptr;
  /// The default partition count for new topics.
  std::int32_t default_partitions = 1;
  /// Retention and limits. `log.defaults` applies to topics without settings of their own.
  log::LogOptions log = {};
  /// By default, as in Kafka, a new group waits 3 s for more members. Set initial_rebalance_delay to 0 in development.
  GroupOptions groups = {};
  /// Receives the broker's metrics; null disables them. Must outlive the server.
  telemetry::Metrics* metrics = nullptr;
  /// By default no login is required.
  SaslOptions sasl = {};
  /// Further connections are closed at once, with a warning in the log.
  std::size_t max_connections = BrokerLimits().max_connections;

  /// Precondition: the limits are within the bounds of kLimitSettings.
  void set_limits(const BrokerLimits& limits);
};

class Server {
 public:
  /// Locks the data directory, recovers the stored state and starts listening. Reads are served from then on; writes
  /// wait for run(). Fails with FAILED_PRECONDITION if another process holds the directory or the port is in use, and
  /// with DATA_LOSS if the stored data is damaged.
  static Task<std::unique_ptr<Server>> open(ServerOptions options);
  /// Precondition: stop() has completed, or the runtime has ended.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Commits writes and does background work until stop() completes or the task is cancelled. Call it once. The
  /// server must outlive the task.
  Task<> run();

  /// Shuts down gracefully: stops accepting connections and requests, responds to members that wait for their group,
  /// waits up to `limit` for requests in flight, closes the remaining connections, and then makes run() return.
  Task<> stop(std::chrono::nanoseconds limit);

  /// Replaces SaslOptions::passwords for later logins. Fails with INVALID_ARGUMENT, and changes nothing, for an invalid
  /// name or an empty password.
  Task<> set_passwords(std::map<std::string, std::string> passwords);

  /// The address that the server listens on, with the actual port.
  const net::Address& address() const { return address_; }
  /// The value for a client's bootstrap.servers, such as "127.0.0.1:9092".
  std::string url() const;
  /// Thread-safe.
  bool has_topics() const;

 private:
  Server(disk::DirectoryLock lock, ServerOptions options);
  Task<> open_broker();
  bool has_members(const std::string& group);

  disk::DirectoryLock lock_;  // declared first, so that it is released last
  const ServerOptions options_;
  disk::PosixDisk disk_;
  net::Address address_;
  std::unique_ptr<log::LogStore> store_;
  std::unique_ptr<GroupCoordinator> groups_;
  telemetry::Metrics no_metrics_{{.enabled = false}};
  std::unique_ptr<BrokerMetrics> metrics_;
  std::unique_ptr<Users> users_;
  std::unique_ptr<Broker> broker_;
  std::unique_ptr<Acceptor> acceptor_;
  Event stopped_;
};

}  // namespace skerry::platform::kafka
