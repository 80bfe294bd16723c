// SPDX-License-Identifier: Apache-2.0
//
// Signals in a process whose libraries have threads, handlers and children of their own.
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <thread>

#include "skerry/async/crash_report.h"
#include "skerry/async/signals.h"
#include "skerry/async/testing/helpers.h"
#include "skerry/async/timeout.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

TEST(OtherHandlers, a_signal_arrives_from_a_thread_that_does_not_block_it) {
  std::optional<SignalSet> older(std::in_place, {SIGUSR1});
  SignalSet signals({SIGUSR1});
  older.reset();
  std::thread([&] {
    signals.unblock();
    std::raise(SIGUSR1);
  }).join();
  EXPECT_EQ(async_test::run_on(1, [&] { return with_timeout(60s, signals.next()); }).value(), SIGUSR1);
}

TEST(OtherHandlers, a_forked_child_ends_by_its_signal_and_does_not_stop_its_parent) {
  SignalSet signals({SIGUSR1});
  signals.unblock();
  const pid_t child = ::fork();
  if (child == 0) ::_exit(std::raise(SIGUSR1));
  int status = 0;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_TRUE(::testing::KilledBySignal(SIGUSR1)(status));
  EXPECT_FALSE(async_test::run_on(1, [&] { return with_timeout(1ms, signals.next()); }));
}

TEST(OtherHandlers, the_earlier_action_returns_after_the_set) {
  std::signal(SIGUSR2, SIG_IGN);
  {
    const SignalSet signals({SIGUSR2});
  }
  EXPECT_EQ(std::signal(SIGUSR2, SIG_DFL), SIG_IGN);
}

TEST(OtherHandlers, an_own_crash_handler_runs_after_the_report) {
  const auto crash = [] {
    std::signal(SIGFPE, [](int) { ::_exit(42); });
    report_crashes();
    report_crashes();
    std::raise(SIGFPE);
  };
  EXPECT_EXIT(crash(), ::testing::ExitedWithCode(42), "end of report");
}

}  // namespace
}  // namespace skerry
