// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/crash_report.h"

#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>
#include <string_view>

#include "skerry/async/blocking.h"
#include "skerry/async/go.h"
#include "skerry/async/internal/worker.h"
#include "skerry/async/scope.h"
#include "skerry/async/testing/helpers.h"
#include "skerry/async/testing/traced_request.h"

namespace skerry {

// Not in the anonymous namespace: the tests look for these names.
namespace crash_report_test {

Task<> wait_long() { co_await sleep(std::chrono::hours(24)); }

[[gnu::noinline]] void write_to(volatile int* place) { *place = 1; }

Task<> write_to_nothing() {
  co_await async_test::until_waiting("sleep", 1);
  write_to(nullptr);
}

Task<> succeed() { co_return; }
Task<> refuse() { co_await Error::not_found("nothing"); }

// Leaves the awaiters of ended tasks in its frame.
Task<> deep() {
  co_await succeed();
  (void)co_await refuse().result();
  std::abort();
}

Task<> middle() {
  co_await yield();
  co_await succeed();
  (void)co_await deep().result();
}

Task<> serve(Task<> work) {
  const async_test::TracedRequest request;
  co_await work;
}

Task<> fan_out() {
  co_await with_scope([](Scope& scope) -> Task<> {
    scope.go(middle);
    co_return;
  });
}

struct BreakLink : std::suspend_always {
  template <class P>
  void await_suspend(std::coroutine_handle<P> frame) {
    *reinterpret_cast<volatile std::uintptr_t*>(&frame.promise().continuation) = 8;
    std::abort();
  }
};

Task<> corrupt() { co_await BreakLink(); }

// Freeing an object overwrites its first word, which tells its type.
void overwrite_type(const void* object) { *static_cast<volatile std::uintptr_t*>(const_cast<void*>(object)) = 0; }

// Leaves the sleeper as the report finds a task that ends on another worker meanwhile.
Task<> abort_beside_a_freed_task() {
  co_await async_test::until_waiting("sleep", 1);
  Worker::current()->for_each_fiber([](internal::Fiber& fiber) {
    if (std::string_view(fiber.name()) != "sleeper") return;
    overwrite_type(fiber.wait());
    overwrite_type(&fiber);
    std::abort();
  });
}

// Uses large frames because ThreadSanitizer supports only 64K frames.
[[gnu::noinline]] int recurse(volatile int* depth) {
  volatile int here[256] = {*depth + 1};
  return here[0] == 0 ? 0 : recurse(here) + here[0];
}

}  // namespace crash_report_test

namespace {

// Runs f, which returns a Task, alongside a blocked task.
template <class F>
void crash_in(F f) {
  report_crashes();
  (void)async_test::run_on(2, [&]() -> Task<> {
    go_named("sleeper", crash_report_test::wait_long);
    co_await f();
  });
}

using CrashReportDeathTest = ::testing::Test;

TEST_F(CrashReportDeathTest, shows_the_stack_the_task_and_the_live_tasks) {
  EXPECT_EXIT(crash_in(crash_report_test::write_to_nothing), ::testing::KilledBySignal(SIGSEGV),
              "fatal signal SIGSEGV at address 0x0, in thread .*\n"
              "    skerry::crash_report_test::write_to at .*crash_report_test.cc:[0-9]+\n"
              "    skerry::crash_report_test::write_to_nothing at .*\n"
              "(.*\n)*\\*\\*\\* in task [0-9]+ \"main\": running\n"
              "(.*\n)*task [0-9]+ \"sleeper\": sleep\n"
              "    skerry::crash_report_test::wait_long at .*\n"
              "  spawned by .*\n"
              "(.*\n)*\\*\\*\\* end of report");
}

TEST_F(CrashReportDeathTest, shows_the_awaiters_and_the_request_of_the_running_task) {
  EXPECT_EXIT(crash_in([] { return crash_report_test::serve(crash_report_test::middle()); }),
              ::testing::KilledBySignal(SIGABRT),
              "in task [0-9]+ \"main\": running\n"
              "    skerry::crash_report_test::deep at [^\n]*\n"
              "    skerry::crash_report_test::middle at [^\n]*\n"
              "    skerry::crash_report_test::serve at [^\n]*\n"
              "(  [^\n]*\n)*  request GET /orders/:id\n  trace 0af70{28}\n");
}

TEST_F(CrashReportDeathTest, follows_a_scope_to_the_request) {
  EXPECT_EXIT(crash_in([] { return crash_report_test::serve(crash_report_test::fan_out()); }),
              ::testing::KilledBySignal(SIGABRT),
              "  trace 0af70{28}\n\\*\\*\\* in a scope of task [^\n]*\n"
              "(  [^\n]*\n)*    skerry::crash_report_test::fan_out at [^\n]*\n"
              "(  [^\n]*\n)*  request GET /orders/:id\n");
}

TEST_F(CrashReportDeathTest, shows_the_awaiters_outside_a_corrupt_frame) {
  EXPECT_EXIT(crash_in([] { return crash_report_test::serve(crash_report_test::corrupt()); }),
              ::testing::KilledBySignal(SIGABRT),
              ": running\n    skerry::crash_report_test::serve at .*request GET.*end of report");
}

TEST_F(CrashReportDeathTest, goes_on_past_a_task_that_is_freed_meanwhile) {
  EXPECT_EXIT(crash_in(crash_report_test::abort_beside_a_freed_task), ::testing::KilledBySignal(SIGABRT),
              "task [0-9]+ \"sleeper\": sleep\n"
              "    skerry::crash_report_test::wait_long at .*\n"
              "(.*\n)*\\*\\*\\* end of report");
}

TEST_F(CrashReportDeathTest, reports_stack_overflow) {
  const auto overflow = []() -> Task<> {
    volatile int depth = 0;
    (void)crash_report_test::recurse(&depth);
    co_return;
  };
  EXPECT_EXIT(crash_in(overflow), ::testing::KilledBySignal(SIGSEGV),
              "fatal signal SIGSEGV.*\n    skerry::crash_report_test::recurse at .*\n(.*\n)*\\*\\*\\* end of report");
}

TEST_F(CrashReportDeathTest, lists_tasks_on_abort_in_blocking_call) {
  const auto abort_blocking = []() -> Task<> { co_await blocking([] { std::abort(); }); };
  EXPECT_EXIT(crash_in(abort_blocking), ::testing::KilledBySignal(SIGABRT),
              "fatal signal SIGABRT, in thread blocking\n(.*\n)*\\*\\*\\* live tasks\n(.*\n)*\\*\\*\\* end of report");
}

TEST_F(CrashReportDeathTest, needs_no_runtime) {
  const auto run = [] {
    report_crashes();
    report_crashes();
    std::raise(SIGFPE);
  };
  EXPECT_EXIT(run(), ::testing::KilledBySignal(SIGFPE),
              "fatal signal SIGFPE, in thread .*\n(.*\n)*\\*\\*\\* end of report");
}

}  // namespace
}  // namespace skerry
