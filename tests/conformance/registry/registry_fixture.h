// SPDX-License-Identifier: Apache-2.0
//
// The fixture of the registry suites. Every test runs against both Skerry's server and etcd; a test that passes on only
// one of them reveals a bug in Skerry.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>

#include "tests/conformance/registry/server_process.h"

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/async/timeout.h"
#include "skerry/etcd/client.h"
#include "skerry/etcd/connect.h"
#include "skerry/testing/eventually.h"

namespace skerry::conformance {

/// How long a test may take.
inline constexpr std::chrono::seconds kTestLimit{60};

using skerry::testing::eventually;

class RegistryTest : public ::testing::TestWithParam<ServerKind> {
 protected:
  void SetUp() override {
    server = std::make_unique<ServerProcess>(GetParam());
    server->start();
  }

  /// A client of the server, or of the endpoints given. Call from a task.
  std::shared_ptr<etcd::Client> connect(std::vector<std::string> endpoints = {}, etcd::ClientOptions options = {}) {
    if (endpoints.empty()) endpoints = {server->endpoint()};
    Result<std::shared_ptr<etcd::Client>> client =
        etcd::connect({.endpoints = endpoints, .client = std::move(options), .shuffle_endpoints = false});
    EXPECT_TRUE(client.has_value()) << client.error().to_string();
    return *std::move(client);
  }

  /// Runs body(client) as a task. Anything it leaves running is stopped when it returns.
  template <class Body>
  void run(Body body) {
    if (HasFatalFailure()) return;
    Runtime runtime({.workers = 2});
    const Result<> ended = runtime.run([&]() -> Task<> {
      std::shared_ptr<etcd::Client> client = connect();
      co_await with_timeout(kTestLimit, body(client));
    });
    EXPECT_TRUE(ended.has_value()) << ended.error().to_string();
  }

  /// Runs `background()` concurrently with `script()`, then cancels it. Fails if either fails.
  template <class Background, class Script>
  static Task<> beside(Background background, Script script) {
    bool done = false;
    Result<> ended = co_await with_scope([&](Scope& scope) -> Task<> {
                       scope.go([&]() -> Task<> { co_await background(); });
                       co_await script();
                       done = true;
                       scope.cancel();
                     }).result();
    if (!done) co_await std::move(ended);
  }

  std::unique_ptr<ServerProcess> server;
};

inline std::string server_name(const ::testing::TestParamInfo<ServerKind>& info) {
  if (info.param == ServerKind::kNewestEtcd) return "newest_etcd";
  return info.param == ServerKind::kSkerry ? "skerry" : "etcd";
}

// NOLINTBEGIN(bugprone-macro-parentheses): the argument is a class name
/// Defines a named suite, parameterized over every available server binary.
#define SKERRY_REGISTRY_SUITE(name)    \
  class name : public RegistryTest {}; \
  INSTANTIATE_TEST_SUITE_P(Server, name, ::testing::ValuesIn(ServerProcess::available()), server_name)
// NOLINTEND(bugprone-macro-parentheses)

}  // namespace skerry::conformance
