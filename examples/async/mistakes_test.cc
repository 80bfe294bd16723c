// SPDX-License-Identifier: Apache-2.0
//
// The samples of docs/build/coroutine-mistakes.md, each with what it does.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "skerry/async/leak_check.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"

namespace {

using namespace skerry;

Task<> charge() { co_await Error::unavailable("the bank is down"); }

Task<> pay_wrongly(bool* undone) {
  try {
    co_await charge();
  } catch (...) {
    *undone = true;  // never runs
  }
}

Task<> pay(bool* undone) {
  Result<> charged = co_await charge().result();
  if (!charged) *undone = true;
  co_await std::move(charged);  // passes the error on
}

TEST(Mistakes, a_failure_skips_catch_blocks) {
  bool undone = false;
  EXPECT_FALSE(run_without_leaks([&] { return pay_wrongly(&undone); }));
  EXPECT_FALSE(undone);
  EXPECT_FALSE(run_without_leaks([&] { return pay(&undone); }));
  EXPECT_TRUE(undone);
}

thread_local std::string current_user;

Task<std::string> who_am_i(std::string user) {
  current_user = std::move(user);
  co_await yield();  // stands for any call that waits
  co_return current_user;
}

Task<std::string> two_requests() {
  auto [first, second] = co_await all(who_am_i("Ada"), who_am_i("Grace"));
  co_return first + ", " + second;
}

TEST(Mistakes, tasks_share_the_variables_of_their_thread) {
  EXPECT_EQ(run_without_leaks(two_requests), "Grace, Grace");
}

Task<int> remove_all(int* files) { co_return std::exchange(*files, 0); }

Task<int> clean_up(bool dry_run, int* files) {
  // Not: co_return dry_run ? 0 : co_await remove_all(files);
  if (dry_run) co_return 0;
  co_return co_await remove_all(files);
}

TEST(Mistakes, a_condition_in_its_own_statement_holds_with_every_compiler) {
  int files = 3;
  EXPECT_EQ(run_without_leaks([&] { return clean_up(true, &files); }), 0);
  EXPECT_EQ(run_without_leaks([&] { return clean_up(false, &files); }), 3);
}

}  // namespace
