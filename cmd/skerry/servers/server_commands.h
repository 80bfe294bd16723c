// SPDX-License-Identifier: Apache-2.0
//
// `skerry etcd`, `skerry kafka`, `skerry collector` and `skerry gateway` each run one standalone server until SIGINT or
// SIGTERM. Each function returns the exit code: 0 after a graceful shutdown, 1 on failure, 2 for an invalid option.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "platform/etcd/engine_options.h"
#include "skerry/process/tls_files.h"

namespace skerry::cmd {

/// Options common to all servers.
struct ServerCommand {
  std::filesystem::path data;
  /// "host:port"; port 0 picks a free port.
  std::string listen;
  /// For /metrics, /health, /ready and /debug.
  std::string admin = "127.0.0.1:0";
  TlsFiles tls;
  /// See skerry/process/internal/option_parsing.h.
  std::string drain_delay = "0";
  std::string log_format = "json";
};

struct EtcdCommand : ServerCommand {
  /// Lifetime of a client token after its last use.
  std::int64_t auth_token_ttl_seconds = 300;
  /// Work factor for password hashing.
  int bcrypt_cost = 10;
  /// Writes are rejected once the store reaches this size.
  std::uint64_t quota_bytes = std::uint64_t{2} << 30;
  /// The client URLs in the member list. "host:port" stands for a URL with the server's own scheme.
  std::vector<std::string> advertise;
  int max_txn_operations = platform::etcd::kMaxTxnOperations;
  std::size_t max_request_bytes = platform::etcd::kDefaultRequestBytes;
};

int run_etcd(const EtcdCommand& command);

/// Restores command.data from a file written by `etcdctl snapshot save`.
int restore_etcd(const ServerCommand& command, const std::string& file);

struct KafkaCommand : ServerCommand {
  /// Advertised "host:port". If empty, the address that the client connected to.
  std::string advertise;
  bool auto_create_topics = true;
  std::int32_t default_partitions = 1;
  /// Topic defaults; negative means unlimited.
  std::int64_t retention_ms = std::chrono::milliseconds(std::chrono::days(7)).count();
  std::int64_t retention_bytes = -1;
  /// Sync before acknowledging. Otherwise a power failure loses acknowledged data that is only in the page cache.
  bool flush = true;
  /// How long a new group waits for more members.
  std::int64_t group_initial_delay_ms = 3000;
  /// Time between two rounds of retention and compaction.
  std::int64_t maintenance_interval_ms = 30'000;
  /// Require a login. Implied by `users_file`, which has lines of NAME=PASSWORD.
  bool sasl = false;
  std::string users_file = {};
  std::vector<std::string> super_users = {};
};

int run_kafka(const KafkaCommand& command);

struct CollectorCommand : ServerCommand {
  std::string listen_http = "127.0.0.1:4318";
  std::string listen_query = "127.0.0.1:16686";
  /// The project file with the `telemetry` section. May be empty.
  std::string project_file = {};
  /// The registry whose services are scraped. Empty: platform.etcd of the file, if any. "none": no registry.
  std::string etcd = {};
  /// "name:password".
  std::string etcd_user = {};
  EtcdTlsFiles etcd_tls = {};
  /// The URL of a registry of instances. Empty: platform.registry of the file, or else the one in etcd.
  std::string registry = {};
  /// Host names by which the query port is reached.
  std::vector<std::string> allowed_hosts = {};
};

/// `listen` is the port of OTLP over gRPC.
int run_collector(const CollectorCommand& command);

struct GatewayCommand : ServerCommand {
  /// The project file with the routes.
  std::string project_file;
  /// Empty: platform.etcd of the file, or else the local default. "none": no registry.
  std::string etcd;
  /// "name:password".
  std::string etcd_user;
  /// "none": no export.
  std::string otlp = "http://127.0.0.1:4317";
  EtcdTlsFiles etcd_tls = {};
  /// The URL of a registry of instances. Empty: platform.registry of the file, or else the one in etcd.
  std::string registry = {};
  /// The file for the last known instances. May be empty.
  std::string registry_cache = {};
  std::string zone = {};
  /// The brokers for routes that publish. Empty or "none": those routes respond with 503.
  std::string kafka = {};
  /// How long a stop waits for requests. Empty: as long as the routes' deadlines need.
  std::string drain_timeout = {};
};

int run_gateway(const GatewayCommand& command);
/// Loads the file like run_gateway(), but neither listens nor connects. Returns 2 if it is invalid.
int check_gateway(const GatewayCommand& command);
int print_gateway_reference();

}  // namespace skerry::cmd
