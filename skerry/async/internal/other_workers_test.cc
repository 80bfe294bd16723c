// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/other_workers.h"

#include <gtest/gtest.h>

#include <atomic>
#include <thread>

#include "skerry/async/blocking.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"

namespace skerry::internal {
namespace {

using namespace std::chrono_literals;

Task<> count_renewals(std::atomic<int>* renewals) {
  for (;; ++*renewals) co_await sleep(1ms);
}

void hold_for_renewals(const std::atomic<int>& renewals) {
  for (const int wanted = renewals + 5; renewals < wanted;) std::this_thread::yield();
}

TEST(Upkeep, goes_on_while_cancelled_work_does) {
  std::atomic<int> renewals = 0;
  const auto work = [](Scope* scope, std::atomic<int>* count) -> Task<> {
    co_await blocking([&] {
      scope->cancel();
      hold_for_renewals(*count);
    });
  };
  const Result<> ended = Runtime({.workers = 1}).run([&] {
    return with_scope(
        [&](Scope& scope) { return with_upkeep(work(&scope, &renewals), [&] { return count_renewals(&renewals); }); });
  });
  EXPECT_EQ(ended.error().code(), Code::kCancelled);
  EXPECT_GE(renewals, 5);
}

TEST(Upkeep, does_not_wait_for_a_busy_worker_and_cancels_it_when_it_fails) {
  const auto work = []() -> Task<> {
    while (!is_cancelled()) std::this_thread::yield();
    co_return;
  };
  const Result<> ended = Runtime({.workers = 1, .control_worker = true}).run([&] {
    return with_upkeep(work(), []() -> Task<> {
      co_await sleep(1ms);
      co_await Error::aborted("lost");
    });
  });
  EXPECT_EQ(ended.error().message(), "lost");
}

TEST(Upkeep, ends_with_work_that_fails) {
  std::atomic<int> renewals = 0;
  const auto work = []() -> Task<> { co_await Error::not_found("nothing"); };
  const Result<> ended = Runtime({.workers = 1, .control_worker = true}).run([&] {
    return with_upkeep(work(), [&] { return count_renewals(&renewals); });
  });
  EXPECT_EQ(ended.error().message(), "nothing");
}

}  // namespace
}  // namespace skerry::internal
