// SPDX-License-Identifier: Apache-2.0
//
// What the tests of the AMQP client and of work queues share.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "skerry/amqp/testing/server.h"
#include "skerry/async/blocking.h"
#include "skerry/async/runtime.h"
#include "skerry/async/timeout.h"
#include "skerry/testing/eventually.h"

namespace skerry::conformance {

using namespace std::chrono_literals;

/// Starts the server on first use.
inline amqp::TestServer& rabbitmq() {
  static amqp::TestServer server;
  return server;
}

inline std::string test_name() { return ::testing::UnitTest::GetInstance()->current_test_info()->name(); }

inline void run_test(std::function<Task<>()> body) {
  const Result<> ended = Runtime({.workers = 2}).run([&] { return with_timeout(15min, body()); });
  EXPECT_TRUE(ended) << ended.error().to_string();
}

inline Task<> until(std::function<bool()> condition, std::source_location caller = std::source_location::current()) {
  return skerry::testing::eventually(std::move(condition), {.poll_interval = 10ms}, caller);
}

inline Task<> off_worker(std::function<void()> call) { co_await blocking(std::move(call)); }

template <class T>
Task<> expect_error(Task<T> task, Code code, std::string text = "",
                    std::source_location caller = std::source_location::current()) {
  const Result<T> result = co_await task.result();
  const std::string outcome = result ? "success" : result.error().to_string();
  if (result || result.error().code() != code || !outcome.contains(text) || outcome.contains("s3cret")) {
    ADD_FAILURE_AT(caller.file_name(), static_cast<int>(caller.line()))
        << "expected " << code_name(code) << " with \"" << text << "\", got " << outcome;
  }
}

/// Runs a scenario of pika_peer.py on the queue that is named after the test.
inline Task<> run_pika(std::string scenario) {
  co_await off_worker(
      [&] { output_of({"/usr/bin/python3", "-B", SKERRY_PIKA_PEER, rabbitmq().url(), test_name(), scenario}); });
}

}  // namespace skerry::conformance
