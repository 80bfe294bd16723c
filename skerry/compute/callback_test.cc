// SPDX-License-Identifier: Apache-2.0
#include "skerry/compute/callback.h"

#include "skerry/compute/testing/helpers.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using namespace compute_test;

TEST(FromCallback, continues_on_its_worker_with_the_answer_of_another_thread) {
  std::jthread library;
  run_test([&](Scope&) -> Task<> {
    const Worker* home = Worker::current();
    for (int i = 0; i < 100; ++i) {
      EXPECT_EQ(co_await from_callback<int>([&](Completer<int> done) { library = std::jthread(std::move(done), i); }),
                i);
      EXPECT_EQ(Worker::current(), home);
    }
  });
}

TEST(FromCallback, only_the_first_answer_counts) {
  run_test([](Scope&) -> Task<> {
    const auto twice = [](const Completer<>& done) {
      EXPECT_TRUE(done(Error::not_found("first")));
      EXPECT_FALSE(done());
    };
    EXPECT_EQ(co_await outcome_of(from_callback(twice)), "NOT_FOUND first");
    EXPECT_FALSE(co_await from_callback<bool>([](const Completer<bool>& done) { done(false); }));
  });
}

TEST(FromCallback, fails_at_once_if_no_answer_can_come) {
  run_test([](Scope&) -> Task<> {
    EXPECT_TRUE((co_await outcome_of(from_callback([](const Completer<>&) {}))).contains("without being called"));
    EXPECT_TRUE((co_await outcome_of(from_callback([](const Completer<>&) {
                  throw std::runtime_error("closed");
                }))).ends_with("closed"));
  });
}

TEST(FromCallback, an_answer_may_come_after_the_task_and_the_runtime_have_ended) {
  std::vector<Completer<std::string>> kept;
  const auto keep = [&](Completer<std::string> done) { kept.push_back(std::move(done)); };
  run_test([&](Scope&) -> Task<> {
    EXPECT_EQ(co_await outcome_of(from_callback<std::string>(keep, 1ms)),
              "DEADLINE_EXCEEDED no callback came within 1 ms");
    const std::function<Task<>()> wait([&]() -> Task<> { co_await from_callback<std::string>(keep); });
    co_await race(wait(), testing::eventually([&] { return kept.size() == 2; }));
  });
  for (const auto& done : kept) {
    EXPECT_TRUE(done.stop_token().stop_requested());
    EXPECT_FALSE(done("late"));
  }
}

}  // namespace
}  // namespace skerry
