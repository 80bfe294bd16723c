// SPDX-License-Identifier: Apache-2.0
//
// Detection of stalled workers and deadlocks.
#include "skerry/async/diagnostics/watchdog.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sched.h>

#include <atomic>
#include <csignal>
#include <ctime>
#include <thread>

#include "skerry/async/blocking.h"
#include "skerry/async/channel.h"
#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/async/testing/helpers.h"
#include "skerry/base/clock.h"
#include "skerry/testing/eventually.h"

namespace skerry {

// Not in the anonymous namespace: the tests look for this name.
namespace watchdog_test {

/// Blocks its thread until there is a report.
Task<> block_until(std::atomic<bool>* reported) {
  while (!*reported) ::poll(nullptr, 0, 1);
  co_return;
}

/// Computes until there is a report.
Task<> spin_until(std::atomic<bool>* reported) {
  while (!*reported) (void)steady_now();
  co_return;
}

}  // namespace watchdog_test

namespace {

using namespace std::chrono_literals;

class Reports {
 public:
  RuntimeOptions options(RuntimeOptions options) {
    options.on_report = [this](const std::string& text) {
      std::lock_guard lock(mutex_);
      text_ += text;
      any = true;
      any.notify_all();
    };
    return options;
  }
  std::string text() {
    std::lock_guard lock(mutex_);
    return text_;
  }
  std::atomic<bool> any = false;

 private:
  std::mutex mutex_;
  std::string text_;
};

TEST(Watchdog, reports_stalling_task_with_name_and_stack) {
  for (const std::size_t worker : {0, 1}) {
    Reports reports;
    Runtime runtime(reports.options({.workers = 2, .stall_threshold = 10ms}));
    const Result<> result = runtime.run([&]() -> Task<> {
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go_on(runtime.worker(worker), watchdog_test::block_until, &reports.any);
        co_return;
      });
    });
    EXPECT_TRUE(result);
    EXPECT_GE(runtime.stalls(), 1U);
    const std::string text = reports.text();
    EXPECT_NE(text.find("\"scope\" holds worker " + std::to_string(worker) + " for over 10 ms"), std::string::npos)
        << text;
    EXPECT_NE(text.find("watchdog_test::block_until at "), std::string::npos) << text;
    EXPECT_NE(text.find("spawned by "), std::string::npos) << text;
  }
}

TEST(Watchdog, ignores_tasks_that_wait_or_yield) {
  Reports reports;
  Runtime runtime(reports.options({.workers = 1, .stall_threshold = 200ms}));
  const Result<> result = runtime.run([]() -> Task<> {
    co_await sleep(250ms);
    const auto start = steady_now();
    while (steady_now() - start < 250ms) co_await yield();
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(reports.text(), "");
}

TEST(Watchdog, reports_a_task_that_spins_with_its_name_and_stack) {
  Reports reports;
  Runtime runtime(reports.options({.workers = 1, .stall_threshold = 10ms}));
  EXPECT_TRUE(runtime.run([&] { return watchdog_test::spin_until(&reports.any); }));
  const std::string text = reports.text();
  EXPECT_TRUE(text.contains("\"main\" holds worker 0")) << text;
  EXPECT_TRUE(text.contains("watchdog_test::spin_until at ")) << text;
}

TEST(Watchdog, names_a_task_that_answers_the_signal_late) {
  Reports reports;
  Runtime runtime(reports.options({.workers = 1, .stall_threshold = 10ms}));
  const Result<> result = runtime.run([&]() -> Task<> {
    // Delays the signal as a wait for the disk does.
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGURG);
    ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    while (!reports.any) ::poll(nullptr, 0, 10);
    ::pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
    co_await with_timeout(60s, testing::eventually([&] { return reports.text().contains("\"main\" holds worker 0"); },
                                                   {.poll_interval = 0ms}));
  });
  EXPECT_TRUE(result) << reports.text();
}

std::chrono::nanoseconds own_cpu_time() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

TEST(Watchdog, does_not_count_time_spent_waiting_for_a_cpu) {
  Reports reports;
  Runtime runtime(reports.options({.workers = 1, .stall_threshold = 300ms}));
  cpu_set_t allowed;
  ASSERT_EQ(::sched_getaffinity(0, sizeof allowed, &allowed), 0);
  const Result<> result = runtime.run([]() -> Task<> {
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(::sched_getcpu(), &one);
    EXPECT_EQ(::sched_setaffinity(0, sizeof one, &one), 0);
    // The rival inherits the affinity, and the task leaves the CPU to the rival.
    const auto end = steady_now() + 1s;
    std::thread rival([end] {
      while (steady_now() < end) continue;
    });
    const auto cpu_limit = own_cpu_time() + 100ms;
    while (steady_now() < end && own_cpu_time() < cpu_limit) ::sched_yield();
    co_await blocking([&] { rival.join(); });
  });
  EXPECT_EQ(::sched_setaffinity(0, sizeof allowed, &allowed), 0);
  EXPECT_TRUE(result);
  EXPECT_EQ(reports.text(), "");
  EXPECT_EQ(runtime.stalls(), 0U);
}

// Each task holds the mutex that the other is waiting for.
Task<> lock_both(Mutex* first, Mutex* second, std::atomic<int>* holding) {
  auto one = co_await first->lock();
  ++*holding;
  co_await testing::eventually([=] { return *holding == 2; }, {.poll_interval = 0ms});
  auto other = co_await second->lock();
}

TEST(Deadlock, report_lists_waiters_and_holders) {
  Reports reports;
  Runtime runtime(reports.options({.workers = 2, .on_deadlock = OnDeadlock::kReport}));
  const Result<> result = runtime.run([&]() -> Task<> {
    Mutex a;
    Mutex b;
    std::atomic<int> holding = 0;
    // Unblocks the test. Uses a thread instead of a task, so the deadlock is real until then.
    co_await with_scope([&](Scope& scope) -> Task<> {
      const std::jthread rescue([&] {
        reports.any.wait(false);
        scope.cancel();
      });
      scope.go(lock_both, &a, &b, &holding);
      scope.go_on(runtime.worker(1), lock_both, &b, &a, &holding);
      co_await Event().wait();
    });
  });
  EXPECT_FALSE(result);
  const std::string text = reports.text();
  EXPECT_TRUE(text.starts_with("deadlock: all 3 tasks are waiting")) << text;
  EXPECT_NE(text.find("mutex 0x"), std::string::npos) << text;
  EXPECT_NE(text.find(", taken by task "), std::string::npos) << text;
  EXPECT_NE(text.find("lock_both at "), std::string::npos) << text;
}

TEST(DeadlockDeathTest, terminates_the_process_if_configured) {
  const auto run = [] {
    Runtime runtime({.workers = 2, .on_deadlock = OnDeadlock::kAbort});
    (void)runtime.run([]() -> Task<> { (void)co_await Channel<int>(0).receive(); });
  };
  EXPECT_DEATH(run(), "deadlock: all 1 tasks are waiting.*\n.*\"main\".*: channel receive 0x");
}

TEST(Deadlock, not_reported_while_timer_or_blocking_call_is_pending) {
  Reports reports;
  Runtime runtime(reports.options({.workers = 2, .on_deadlock = OnDeadlock::kReport}));
  const Result<> result = runtime.run([]() -> Task<> {
    co_await sleep(3 * internal::Watchdog::kQuietTime);
    co_await blocking([] { ::poll(nullptr, 0, 3 * static_cast<int>(internal::Watchdog::kQuietTime.count())); });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(reports.text(), "");
}

}  // namespace
}  // namespace skerry
