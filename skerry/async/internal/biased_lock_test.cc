// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/biased_lock.h"

#include <gtest/gtest.h>

#include <mutex>
#include <thread>
#include <vector>

#include "skerry/async/scope.h"
#include "skerry/async/testing/helpers.h"

namespace skerry::internal {
namespace {

using async_test::run_on;

// Far above the biasing threshold.
constexpr int kMany = 10'000;

/// Takes the lock `times` times around a counter that nothing else protects.
void count(BiasedLock& lock, int& counter, int times) {
  for (int i = 0; i < times; ++i) {
    std::lock_guard guard(lock);
    ++counter;
  }
}

TEST(BiasedLock, excludes_other_workers_once_biased) {
  for (int round = 0; round < 20; ++round) {
    BiasedLock lock;
    int counter = 0;
    Result<> result = run_on(4, [&]() -> Task<> {
      count(lock, counter, kMany);
      co_await with_scope([&](Scope& scope) -> Task<> {
        for (std::size_t i = 0; i < 4; ++i) {
          scope.go_on(Runtime::current().worker(i), [&]() -> Task<> {
            count(lock, counter, kMany);
            co_return;
          });
        }
        co_return;
      });
    });
    EXPECT_TRUE(result);
    EXPECT_EQ(counter, 5 * kMany);
  }
}

TEST(BiasedLock, excludes_non_worker_threads) {
  BiasedLock lock;
  int counter = 0;
  std::thread other;
  Result<> result = run_on(1, [&]() -> Task<> {
    count(lock, counter, kMany);
    other = std::thread([&] { count(lock, counter, kMany); });
    count(lock, counter, kMany);
    co_return;
  });
  other.join();
  EXPECT_TRUE(result);
  EXPECT_EQ(counter, 3 * kMany);
}

TEST(BiasedLock, provides_exclusion_without_workers) {
  BiasedLock lock;
  int counter = 0;
  std::vector<std::thread> threads;
  for (int i = 0; i < 4; ++i) threads.emplace_back([&] { count(lock, counter, kMany); });
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(counter, 4 * kMany);
}

TEST(BiasedLock, works_across_successive_runtimes) {
  BiasedLock lock;
  int counter = 0;
  for (int round = 0; round < 10; ++round) {
    Result<> result = run_on(2, [&]() -> Task<> {
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go_on(Runtime::current().worker(1), [&]() -> Task<> {
          count(lock, counter, kMany);
          co_return;
        });
        co_return;
      });
    });
    EXPECT_TRUE(result);
  }
  EXPECT_EQ(counter, 10 * kMany);
}

}  // namespace
}  // namespace skerry::internal
