// SPDX-License-Identifier: Apache-2.0
//
// The samples of the public headers, compiled by a test.
#include <chrono>
#include <memory>
#include <string>

#include "platform/hosting/server_process.h"

namespace skerry::platform {

struct Server {
  static Task<std::unique_ptr<Server>> open();
  std::string url() const;
  Task<> stop(std::chrono::nanoseconds limit);
};

namespace {

using namespace std::chrono_literals;

// server_process.h
int serve() {
  return run_server({.name = "etcd", .admin = "127.0.0.1:0"}, [&](ServerProcess& process) -> Task<> {
    auto server = co_await Server::open();
    process.announce("etcd on " + server->url());
    co_await process.stop_requested();
    co_await server->stop(10s);
  });
}

}  // namespace
}  // namespace skerry::platform
