// SPDX-License-Identifier: Apache-2.0
#include "platform/standalone/standalone_etcd.h"

#include <utility>

#include "platform/etcd/database_restore.h"
#include "platform/etcd/server.h"
#include "platform/hosting/server_process.h"
#include "platform/standalone/foreign_data.h"
#include "skerry/async/scope.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::platform {

int run_etcd(const EtcdCommand& command) {
  return run_server(server_process_options("etcd", command), [&](ServerProcess& process) -> Task<> {
    etcd::ServerOptions options{.data_directory = command.data.string()};
    options.listen = co_await address_of(command.listen);
    options.tls = co_await make_tls_server(command.tls);
    options.engine.token_time_to_live = std::chrono::seconds(command.auth_token_ttl_seconds);
    options.engine.bcrypt_cost = command.bcrypt_cost;
    options.engine.quota_bytes = command.quota_bytes;
    options.engine.max_txn_operations = command.max_txn_operations;
    options.engine.max_request_bytes = command.max_request_bytes;
    options.metrics = &process.telemetry().metrics();
    const std::string_view scheme = command.tls.cert.empty() ? "http" : "https";
    for (const std::string& url : command.advertise) {
      options.advertise.push_back(url.contains("://") ? url : fmt::format("{}://{}", scheme, url));
    }
    co_await refuse_foreign_data(command.data, {".wal", ".snapshot"});
    std::unique_ptr<etcd::Server> server = co_await etcd::Server::open(std::move(options));
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return server->run(); });
      process.announce("registry " + server->url());
      co_await process.stop_requested();
      co_await server->stop(kServerGrace);
    });
  });
}

int restore_etcd(const ServerCommand& command, const std::string& file) {
  disk::PosixDisk disk;
  const auto restore = [&]() -> Result<etcd::RestoredDatabase> {
    const Result<std::uint64_t> size = disk.size(file);
    if (!size) return fail(size.error());
    const Result<std::string> bytes = disk.read(file, 0, *size);
    if (!bytes) return fail(bytes.error());
    return etcd::restore_database(disk, command.data.string(), *bytes);
  };
  const Result<etcd::RestoredDatabase> restored = restore();
  if (!restored) {
    print_to(stderr, "skerry etcd restore: {}\n", restored.error().message());
    return 1;
  }
  print_to(stdout, "restored {} into {}: revision {}, {} keys, {} leases\n", file, command.data.string(),
           restored->revision, restored->keys, restored->leases);
  return 0;
}

}  // namespace skerry::platform
