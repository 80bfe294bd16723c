// SPDX-License-Identifier: Apache-2.0
//
// The samples of the public headers, compiled by a test.
#include <fmt/core.h>

#include <chrono>

#include "platform/etcd/database_restore.h"
#include "platform/etcd/engine_options.h"
#include "platform/etcd/server.h"
#include "skerry/async/scope.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;

// server.h
Task<> serve(net::Address address, Event& stop_requested) {
  auto server = co_await etcd::Server::open({.data_directory = ".skerry/etcd", .listen = address});
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&] { return server->run(); });
    fmt::print("{}\n", server->url());
    co_await stop_requested.wait();
    co_await server->stop(10s);  // makes run() return
  });
}

// engine_options.h
void configure() {
  etcd::EngineOptions options;
  options.quota_bytes = std::size_t{512} << 20;
  options.compaction.max_revisions = 10'000;
}

// database_restore.h
void restore(disk::Disk& disk, std::string_view snapshot_bytes) {
  Result<etcd::RestoredDatabase> restored = etcd::restore_database(disk, "data", snapshot_bytes);
}

}  // namespace
}  // namespace skerry::platform
