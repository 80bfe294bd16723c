// SPDX-License-Identifier: Apache-2.0
//
// The checks that only debug builds contain. This program has its own SKERRY_DEBUG copies of blocking_guard.cc and
// watchdog.cc, so the tests run in every build type.
#include <gtest/gtest.h>
#include <netdb.h>
#include <unistd.h>

#include <cstdlib>
#include <string>
#include <thread>

#include "skerry/async/blocking.h"
#include "skerry/async/runtime.h"
#include "skerry/async/sync.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

void call_in_task(void (*call)()) {
  EXPECT_TRUE(Runtime({.workers = 1}).run([call]() -> Task<> {
    call();
    co_return;
  }));
}

void expect_abort_only_in_a_task(const std::string& name, void (*call)()) {
  EXPECT_DEATH(call_in_task(call), "\\b" + name + "\\b.*blocking call in a task");
  call();
  EXPECT_TRUE(Runtime({.workers = 1}).run([call] { return blocking(call); }));
}

TEST(BlockingGuardDeathTest, check_may_block_names_the_call) {
  expect_abort_only_in_a_task("read_config", [] { check_may_block("read_config"); });
}

// Sanitizers intercept these functions themselves.
#if !defined(SKERRY_SANITIZED)

TEST(BlockingGuardDeathTest, catches_sleeps) {
  expect_abort_only_in_a_task("usleep", [] { EXPECT_EQ(::usleep(1), 0); });            // tidy: allow(sleep) under test
  expect_abort_only_in_a_task("nanosleep", [] { std::this_thread::sleep_for(1ns); });  // tidy: allow(sleep) under test
  // NOLINTNEXTLINE(concurrency-mt-unsafe): only one thread calls it at a time
  expect_abort_only_in_a_task("sleep", [] { EXPECT_EQ(::sleep(0), 0U); });  // tidy: allow(sleep) under test
}

TEST(BlockingGuardDeathTest, catches_system) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe,bugprone-command-processor): a fixed command, on one thread at a time
  expect_abort_only_in_a_task("system", [] { EXPECT_EQ(WEXITSTATUS(std::system("exit 3")), 3); });
}

template <int kFlags>
void resolve_loopback() {
  addrinfo hints{};
  hints.ai_flags = kFlags;
  addrinfo* found = nullptr;
  ASSERT_EQ(::getaddrinfo("127.0.0.1", nullptr, &hints, &found), 0);
  EXPECT_EQ(found->ai_family, AF_INET);
  ::freeaddrinfo(found);
}

TEST(BlockingGuardDeathTest, catches_getaddrinfo_unless_it_only_parses_an_address) {
  expect_abort_only_in_a_task("getaddrinfo", resolve_loopback<0>);
  call_in_task(resolve_loopback<AI_NUMERICHOST>);
}

#endif

TEST(DebugBuild, reports_a_deadlock_by_default) {
  Event reported;
  std::string report;
  RuntimeOptions options{.workers = 1};
  options.on_report = [&](const std::string& text) {
    report = text;
    reported.set();
  };
  // No with_timeout here: a pending timer rules out a deadlock.
  EXPECT_TRUE(Runtime(options).run([&]() -> Task<> { co_await reported.wait(); }));
  EXPECT_TRUE(report.starts_with("deadlock: all 1 tasks are waiting")) << report;
}

}  // namespace
}  // namespace skerry
