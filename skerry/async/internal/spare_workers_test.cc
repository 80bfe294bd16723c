// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/spare_workers.h"

#include <gtest/gtest.h>

#include <stdexcept>
#include <thread>

#include "skerry/async/internal/worker_name.h"
#include "skerry/async/live.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"

namespace skerry::internal {
namespace {

using namespace std::chrono_literals;

class Spares : public ::testing::Test {
 protected:
  /// Holds both spare workers until `released_` lets them go.
  Task<> occupy(Scope* scope) {
    for (int i = 0; i < 2; ++i) {
      scope->go([this] {
        return spares_.run(&lane_, [this]() -> Task<> {
          for (const int place = ++held_; released_ < place;) std::this_thread::yield();
          co_return;
        });
      });
    }
    while (held_ < 2) co_await yield();
  }

  Runtime runtime_{{.workers = 2, .spare_workers = true}};
  SpareWorkers& spares_ = *runtime_.spare_workers();
  SpareWorkers::Lane lane_;
  std::atomic<int> held_ = 0;
  std::atomic<int> released_ = 0;
};

TEST_F(Spares, lanes_take_turns_and_a_cancelled_task_never_starts) {
  SpareWorkers::Lane other;
  std::string order;
  EXPECT_TRUE(runtime_.run([&] {
    return with_scope([&](Scope& scope) -> Task<> {
      co_await occupy(&scope);
      const auto add = [&](char name) {
        return spares_.run(name < 'x' ? &lane_ : &other, [&order, name, this]() -> Task<> {
          order += name;
          if (name == 'c') ++released_;
          co_return;
        });
      };
      for (const char name : {'a', 'b', 'c', 'x'}) scope.go(add, name);
      const Result<> late = co_await with_timeout(1ms, add('y')).result();
      EXPECT_EQ(late.error().code(), Code::kDeadlineExceeded);
      EXPECT_EQ(spares_.queued(), 4U);
      ++released_;
    });
  }));
  EXPECT_TRUE(order == "axbc" || order == "xabc") << order;
}

TEST_F(Spares, errors_panics_and_deadlines_cross_over) {
  EXPECT_TRUE(runtime_.run([&]() -> Task<> {
    const auto failed = co_await spares_.run(&lane_, []() -> Task<> { co_await Error::not_found("no"); }).result();
    EXPECT_EQ(failed.error().message(), "no");
    EXPECT_THROW(co_await spares_.run(&lane_, []() -> Task<> { throw std::runtime_error("bug"); }), std::runtime_error);
    for (int i = 0; i < 500; ++i) {
      const auto late =
          co_await with_timeout(i * 1us, spares_.run(&lane_, []() -> Task<> { co_await sleep(1h); })).result();
      EXPECT_EQ(late.error().code(), Code::kDeadlineExceeded);
    }
  }));
}

TEST_F(Spares, free_a_replaced_live_value_after_its_last_reader) {
  std::string freed_on;
  EXPECT_TRUE(runtime_.run([&]() -> Task<> {
    const Live<std::shared_ptr<void>> live(
        std::shared_ptr<void>(nullptr, [&](void*) { freed_on = worker_name(*Worker::current()); }));
    const auto reader = live.get();
    live.set(nullptr);
    EXPECT_EQ(freed_on, "");
    co_return;
  }));
  EXPECT_EQ(freed_on, "spare-0");
}

TEST_F(Spares, are_not_ordinary_workers_and_one_worker_has_none) {
  EXPECT_EQ(runtime_.worker_count(), 2U);
  EXPECT_EQ(runtime_.all_worker_count(), 4U);
  EXPECT_EQ(Runtime({.workers = 1, .spare_workers = true}).spare_workers(), nullptr);
}

TEST_F(Spares, work_that_succeeds_after_its_deadline_has_succeeded) {
  EXPECT_TRUE(runtime_.run([&] {
    return with_timeout(500ms, spares_.run(&lane_, []() -> Task<> {
      while (!is_cancelled()) std::this_thread::yield();
      co_return;
    }));
  }));
}

}  // namespace
}  // namespace skerry::internal
