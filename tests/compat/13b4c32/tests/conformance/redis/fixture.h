// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <gtest/gtest.h>

#include "skerry/async/leak_check.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/redis/client.h"
#include "skerry/redis/testing/server.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/telemetry.h"
#include "skerry/testing/eventually.h"

namespace skerry::redis {

using namespace std::chrono_literals;
using testing::eventually;

/// A timeout that a loaded machine does not reach.
inline constexpr std::chrono::seconds kPatience{60};

inline Client client_for(std::string url) { return Client::make({std::move(url), kPatience}).value(); }

/// Returns the task's error as text, or "ok".
template <class T>
Task<std::string> outcome_of(Task<T> task) {
  const Result<T> result = co_await task.result();
  co_return result ? "ok" : result.error().to_string();
}

inline bool contains(const std::string& text, const std::string& part) { return text.contains(part); }
#define EXPECT_CONTAINS(text, part) EXPECT_PRED2(::skerry::redis::contains, text, part)

/// Waits until redis-cli's output contains the text.
inline Task<> until_reported(TestServer& server, std::vector<std::string> command, std::string text) {
  co_await eventually([&] { return server.cli(command).contains(text); },
                      {.timeout = kPatience, .poll_interval = 20ms});
}

inline Task<> until_reachable(Client client) {
  co_await eventually([&]() -> Task<bool> { co_return co_await outcome_of(client.call("PING")) == "ok"; });
}

/// Calls `body` in `count` concurrent tasks on two workers.
inline Task<> concurrently(int count, std::function<Task<>(int)> body) {
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (int i = 0; i < count; ++i) scope.go_on(Runtime::current().worker(i % 2), [&body, i] { return body(i); });
    co_return;
  });
}

class RedisFixture : public ::testing::Test {
 protected:
  /// Runs the body on two workers, and checks that it leaves no connection and no task behind.
  void run(std::function<Task<>()> body) {
    const Result<> ran = run_without_leaks(
        [&]() -> Task<> {
          const telemetry::AttachTelemetry attached(observed);
          co_await body();
          co_await eventually([&] { return connections() == 0; });
        },
        {.workers = 2});
    EXPECT_TRUE(ran) << ran.error().to_string();
  }

  double connections() { return observed.metrics().gauge("redis_client_connections", "Connections").value(); }

  telemetry::Telemetry observed{{.log = {.target = telemetry::LogTarget::kNone}}};
};

class ServerFixture : public RedisFixture {
 protected:
  TestServer server;
};

}  // namespace skerry::redis
