// SPDX-License-Identifier: Apache-2.0
//
// Helpers for the tests of pools and resources.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <thread>

#include "skerry/async/race.h"
#include "skerry/async/sync.h"
#include "skerry/compute/pool.h"
#include "skerry/testing/eventually.h"

namespace skerry::compute_test {

inline void run_test(const std::function<Task<>(Scope&)>& body, unsigned workers = 1) {
  Runtime runtime({.workers = workers});
  const Result<> ran = runtime.run([&] { return with_scope(body); });
  EXPECT_TRUE(ran) << ran.error().to_string();
}

inline void block_until(const std::function<bool()>& condition) {
  while (!condition()) std::this_thread::sleep_for(std::chrono::milliseconds(1));  // tidy: allow(sleep) polls
}

inline Task<> until_queued(ComputePool pool, std::size_t calls) {
  co_await testing::eventually([&] { return pool.load().queued == calls; });
}

/// Keeps a thread of the pool busy until the returned function is called, or the scope is cancelled.
inline Task<std::function<void()>> occupy(Scope& scope, ComputePool pool) {
  const auto is_free = std::make_shared<std::atomic<bool>>(false);
  const auto started = std::make_shared<Event>();
  scope.go([=] {
    return pool.run([=] {
      started->set();
      block_until([&] { return *is_free || is_cancelled(); });
    });
  });
  co_await started->wait();
  co_return [is_free] { *is_free = true; };
}

/// The code and message of the task's error, or "ok".
template <class T>
Task<std::string> outcome_of(Task<T> task) {
  const Result<T> result = co_await task.result();
  co_return result ? "ok" : fmt::format("{} {}", code_name(result.error().code()), result.error().message());
}

}  // namespace skerry::compute_test
