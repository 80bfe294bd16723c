// SPDX-License-Identifier: Apache-2.0
//
// The samples of the public headers, compiled by a test.
#include <fmt/core.h>

#include <chrono>

#include "platform/kafka/log_options.h"
#include "platform/kafka/sasl_options.h"
#include "platform/kafka/server.h"
#include "skerry/async/scope.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;

// server.h
Task<> serve(net::Address address, Event& stop_requested) {
  auto server = co_await kafka::Server::open({.data_directory = ".skerry/kafka", .listen = address});
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&] { return server->run(); });
    fmt::print("{}\n", server->url());
    co_await stop_requested.wait();
    co_await server->stop(10s);  // makes run() return
  });
}

// log_options.h
void configure() { kafka::log::LogOptions options{.defaults = {.retention = std::chrono::hours(24)}}; }

// sasl_options.h
void secure(const std::string& password) {
  kafka::SaslOptions sasl{.required = true, .passwords = {{"admin", password}}, .super_users = {"admin"}};
}

}  // namespace
}  // namespace skerry::platform
