// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/supervised.h"

#include <gtest/gtest.h>

#include <stdexcept>

#include "skerry/async/go.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

constexpr Supervision kQuick{.max_restarts = 3, .backoff = {.first = 1ns, .max = 1ns}};

struct Calls {
  int count = 0;
  int failures = 0;
  Event done;
};

// Alternates between an error and a panic for the configured number of runs, then succeeds.
Task<> fail_first(Calls* calls, std::string text) {
  EXPECT_EQ(text, "kept") << "each run has its own copy";
  text.clear();
  const int call = ++calls->count;
  if (call > calls->failures) {
    calls->done.set();
  } else if (call % 2 == 0) {
    throw std::range_error("bug");
  } else {
    co_await Error::unavailable("call {}", call);
  }
}

template <class F>
Result<> run(F f, std::string* reports) {
  Runtime runtime({.workers = 1, .on_report = [reports](const std::string& text) { *reports += text; }});
  return runtime.run(std::move(f));
}

TEST(Supervised, restarts_detached_task_after_errors_and_panics) {
  std::string reports;
  Calls calls{.failures = 3};
  const Result<> result = run(
      [&]() -> Task<> {
        go_named("worker", supervised(kQuick, fail_first), &calls, std::string("kept"));
        co_await calls.done.wait();
      },
      &reports);
  EXPECT_TRUE(result);
  EXPECT_EQ(calls.count, 4);
  EXPECT_NE(reports.find("supervised task worker failed"), std::string::npos) << reports;
  EXPECT_NE(reports.find("call 1"), std::string::npos) << reports;
  EXPECT_NE(reports.find("panic: bug"), std::string::npos) << reports;
  EXPECT_NE(reports.find("fail_first at "), std::string::npos) << reports;
}

TEST(Supervised, returns_last_failure_after_max_restarts) {
  std::string reports;
  Calls calls{.failures = 100};
  const Result<> result = run(
      [&]() -> Task<> {
        co_await with_scope([&](Scope& scope) -> Task<> {
          scope.go(supervised(kQuick, fail_first), &calls, std::string("kept"));
          co_return;
        });
      },
      &reports);
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error(), Error::internal("panic: bug"));
  EXPECT_EQ(calls.count, 4);
}

TEST(Supervised, long_run_resets_restart_count) {
  std::string reports;
  Calls calls{.failures = 20};
  Supervision supervision = kQuick;
  supervision.stable_after = 0ns;
  const Result<> result = run(
      [&]() -> Task<> {
        go(supervised(supervision, fail_first), &calls, std::string("kept"));
        co_await calls.done.wait();
      },
      &reports);
  EXPECT_TRUE(result);
  EXPECT_EQ(calls.count, 21);
}

TEST(Supervised, does_not_restart_after_cancellation) {
  std::string reports;
  int calls = 0;
  const Result<> result = run(
      [&]() -> Task<> {
        co_await with_scope([&](Scope& scope) -> Task<> {
          scope.go(supervised(kQuick, [&]() -> Task<> {
            ++calls;
            co_await sleep(24h);
          }));
          co_await yield();
          scope.cancel();
        });
      },
      &reports);
  EXPECT_EQ(result.error().code(), Code::kCancelled);
  EXPECT_EQ(calls, 1);
  EXPECT_EQ(reports, "");
}

}  // namespace
}  // namespace skerry
