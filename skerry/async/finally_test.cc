// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/finally.h"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <vector>

#include "skerry/async/recover.h"
#include "skerry/async/scope.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using async_test::Counted;
using async_test::run_on;

class Finally : public ::testing::Test {
 protected:
  static Task<> succeed() { co_return; }
  static Task<> fail() { co_await Error::not_found("body"); }
  static Task<> hang() { co_await sleep(24h); }
  static Task<> throw_at_call() { panic("at the call"); }
  static Task<> throw_in_task() {
    co_await yield();
    panic("in the task");
  }
  // Suspends first, so it records nothing if the caller's cancellation reaches it.
  auto record() {
    return [this](bool succeeded) -> Task<> {  // tidy: allow(capture) finally keeps a copy
      co_await sleep(1ms);
      recorded_.push_back(succeeded);
    };
  }

  std::vector<bool> recorded_;
};

TEST_F(Finally, returns_a_move_only_value_after_the_clean_up) {
  auto body = []() -> Task<std::unique_ptr<int>> { co_return std::make_unique<int>(7); };
  EXPECT_EQ(*run_on(1, [&] { return finally(body, record()); }).value(), 7);
  EXPECT_EQ(recorded_, std::vector{true});
}

TEST_F(Finally, runs_after_an_error) {
  EXPECT_EQ(run_on(1, [&] { return finally(fail(), record()); }).error().code(), Code::kNotFound);
  EXPECT_EQ(recorded_, std::vector{false});
}

TEST_F(Finally, runs_after_a_deadline) {
  Result<> result = run_on(1, [&] { return with_timeout(1ms, finally(hang(), record())); });
  EXPECT_EQ(result.error().code(), Code::kDeadlineExceeded);
  EXPECT_EQ(recorded_, std::vector{false});
}

TEST_F(Finally, runs_after_cancellation_which_then_ends_the_caller) {
  auto cancelled = [&](Scope& scope) -> Task<> {  // tidy: allow(capture) with_scope keeps a copy
    scope.cancel();
    (void)co_await finally(hang(), record()).result();
    ADD_FAILURE() << "the caller continued";
  };
  (void)run_on(1, [&] { return with_scope(cancelled); });
  EXPECT_EQ(recorded_, std::vector{false});
}

TEST_F(Finally, runs_after_a_panic_and_rethrows_it) {
  EXPECT_EQ(run_on(1, [&] { return recovered(finally(throw_in_task, record())); })->error().message, "in the task");
  EXPECT_EQ(run_on(1, [&] { return recovered(finally(throw_at_call, record())); })->error().message, "at the call");
  EXPECT_EQ(recorded_, (std::vector{false, false}));
}

TEST_F(Finally, reports_a_clean_up_timeout_only_if_the_body_succeeded) {
  EXPECT_EQ(run_on(1, [] { return finally(succeed, hang, {.timeout = 1ms}); }).error().code(), Code::kDeadlineExceeded);
  EXPECT_EQ(run_on(1, [] { return finally(fail, hang, {.timeout = 1ms}); }).error().code(), Code::kNotFound);
}

TEST_F(Finally, a_clean_up_panic_replaces_an_error_but_not_an_earlier_panic) {
  EXPECT_EQ(run_on(1, [] { return recovered(finally(fail, throw_at_call)); })->error().message, "at the call");
  EXPECT_EQ(run_on(1, [] { return recovered(finally(throw_in_task, throw_at_call)); })->error().message, "in the task");
}

TEST_F(Finally, cancellation_replaces_a_completed_outcome_only_on_request) {
  EXPECT_TRUE(run_on(1, [&] { return with_timeout(0s, finally(succeed, record())); }));
  Result<> result =
      run_on(1, [&] { return with_timeout(0s, finally(succeed, record(), {.prefer_cancellation = true})); });
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code(), Code::kDeadlineExceeded);
  EXPECT_EQ(recorded_, (std::vector{true, true}));
}

TEST_F(Finally, destroys_the_frame_of_the_body_first) {
  std::atomic<int> live{0};
  int live_at_clean_up = -1;
  auto body = [](Counted) -> Task<> { co_return; };
  auto cleanup = [&]() -> Task<> {  // tidy: allow(capture) finally keeps a copy
    live_at_clean_up = live;
    co_return;
  };
  EXPECT_TRUE(run_on(1, [&] { return finally(body(Counted(live)), cleanup); }));
  EXPECT_EQ(live_at_clean_up, 0);
}

}  // namespace
}  // namespace skerry
