// SPDX-License-Identifier: Apache-2.0
//
// Panics: where they came from, and how they are caught.
#include "skerry/async/recover.h"

#include <gtest/gtest.h>

#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/testing/helpers.h"
#include "skerry/async/timeout.h"

namespace skerry {

// Not in the anonymous namespace: the tests look for these names.
namespace recover_test {

Task<int> fail_deep(bool fails) {
  co_await yield();
  if (fails) throw std::out_of_range("no such place");
  co_return 1;
}
Task<int> call_deep(bool fails) { co_return co_await fail_deep(fails) + 1; }

}  // namespace recover_test

namespace {

using namespace std::chrono_literals;
using async_test::run_on;
using recover_test::call_deep;

void expect_in_order(const std::string& text, std::initializer_list<std::string_view> parts) {
  std::size_t from = 0;
  for (const std::string_view part : parts) {
    const std::size_t found = text.find(part, from);
    ASSERT_NE(found, std::string::npos) << part << " is missing in:\n" << text;
    from = found + part.size();
  }
}

TEST(Recover, returns_value_when_task_does_not_panic) {
  const Result<int> result = run_on(1, []() -> Task<int> { co_return *co_await recovered(call_deep(false)); });
  EXPECT_EQ(result, 2);
}

TEST(Recover, catches_a_panic_with_its_message_and_its_origin) {
  const Result<CaughtPanic> caught =
      run_on(1, []() -> Task<CaughtPanic> { co_return (co_await recovered(call_deep(true))).error(); });
  ASSERT_TRUE(caught);
  EXPECT_EQ(caught->message, "no such place");
  EXPECT_EQ(caught->error(), Error::internal("panic: no such place"));
  expect_in_order(caught->origin, {"\"main\"", "left skerry::recover_test::fail_deep at ",
                                   "awaited by skerry::recover_test::call_deep at "});
}

TEST(Recover, propagates_errors_and_cancellation) {
  const Result<> result = run_on(1, []() -> Task<> {
    Result<std::expected<void, CaughtPanic>> ended =
        co_await recovered([]() -> Task<> { co_await Error::not_found("x"); }()).result();
    EXPECT_EQ(ended.error(), Error::not_found("x"));
    ended = co_await with_timeout(1ms, recovered([]() -> Task<> { co_await sleep(24h); }())).result();
    EXPECT_EQ(ended.error().code(), Code::kDeadlineExceeded);
  });
  EXPECT_TRUE(result);
}

TEST(PanicOrigin, points_to_the_panicking_scope_child) {
  for (const std::size_t worker : {0, 1}) {
    const Result<CaughtPanic> caught = run_on(2, [worker]() -> Task<CaughtPanic> {
      std::expected<void, CaughtPanic> ended = co_await recovered(with_scope([worker](Scope& scope) -> Task<> {
        scope.go_on(Runtime::current().worker(worker), call_deep, true);
        co_await sleep(24h);
      }));
      co_return ended.error();
    });
    ASSERT_TRUE(caught);
    expect_in_order(caught->origin, {"\"scope\", spawned by ", "recover_test.cc:", "fail_deep", "call_deep"});
  }
}

TEST(PanicOrigin, tracks_latest_panic_after_recovery) {
  const Result<CaughtPanic> caught = run_on(1, []() -> Task<CaughtPanic> {
    (void)co_await recovered(call_deep(true));
    co_return (co_await recovered([]() -> Task<> { co_return panic("second"); }())).error();
  });
  ASSERT_TRUE(caught);
  EXPECT_EQ(caught->message, "second");
  EXPECT_EQ(caught->origin.find("fail_deep"), std::string::npos) << caught->origin;
}

TEST(PanicOrigin, is_empty_outside_of_tasks) { EXPECT_EQ(panic_origin(std::make_exception_ptr(Panic("x"))), ""); }

TEST(PanicOrigin, every_panic_is_counted_once) {
  Runtime runtime({.workers = 1});
  const Result<> result = runtime.run([]() -> Task<> { (void)co_await recovered(call_deep(true)); });
  EXPECT_TRUE(result);
  EXPECT_EQ(runtime.panics(), 1U);
}

TEST(PanicOriginDeathTest, ends_the_process_with_the_origin_when_the_task_was_detached) {
  const auto run = [] {
    (void)run_on(1, []() -> Task<> {
      go_named("plays", call_deep, true);
      co_await sleep(24h);
    });
  };
  EXPECT_DEATH(run(), "panic in detached task plays: no such place\nin task .*spawned by .*recover_test");
}

TEST(TaskDeathTest, a_failed_check_names_the_task) {
  const auto run = [] {
    (void)run_on(1, []() -> Task<> {
      Task<int> task = call_deep(false);
      (void)co_await task;
      (void)co_await task;
    });
  };
  EXPECT_DEATH(run(), "the task was already awaited or moved from\n  in task .*\"main\"");
}

}  // namespace
}  // namespace skerry
