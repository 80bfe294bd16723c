// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <stdexcept>
#include <thread>

#include "skerry/async/go.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

struct OnThread {
  bool await_ready() const { return false; }
  void await_suspend(std::coroutine_handle<> task) {
    thread = std::jthread([this, task] {
      value = 7;
      task.resume();
    });
  }
  int await_resume() const { return value; }

  int value = 0;
  std::jthread thread;
};

TEST(ForeignAwaiter, that_resumes_on_its_own_thread_returns_to_the_worker) {
  EXPECT_TRUE(Runtime({.workers = 2}).run([]() -> Task<> {
    const Worker* home = Worker::current();
    for (int i = 0; i < 200; ++i) {
      const int value = co_await OnThread();
      EXPECT_EQ(value, 7);
      EXPECT_EQ(Worker::current(), home);
    }
    const int late = co_await with_timeout(0ms, OnThread());
    EXPECT_EQ(late, 7);
  }));
}

TEST(ForeignAwaiter, may_resume_at_once_decline_or_throw) {
  struct Resumes : std::suspend_always {
    void await_suspend(std::coroutine_handle<> task) const { task.resume(); }
  };
  struct Transfers : std::suspend_always {
    std::coroutine_handle<> await_suspend(std::coroutine_handle<> task) const { return task; }
  };
  struct Declines : std::suspend_always {
    bool await_suspend(std::coroutine_handle<>) const { return false; }
  };
  struct Throws : std::suspend_always {
    void await_suspend(std::coroutine_handle<>) const { throw std::runtime_error("no"); }
  };
  EXPECT_TRUE(Runtime({.workers = 1}).run([]() -> Task<> {
    co_await Resumes();
    co_await Transfers();
    co_await Declines();
    EXPECT_FALSE(internal::Fiber::current()->is_waiting());
    EXPECT_THROW(co_await Throws(), std::runtime_error);
    EXPECT_FALSE(internal::Fiber::current()->is_waiting());
  }));
}

struct WrapsYield : std::suspend_always {
  auto await_suspend(auto task) { return inner.await_suspend(task); }
  decltype(yield()) inner = yield();
};

struct TakesTheTask : std::suspend_always {
  void await_suspend(auto task) {
    std::jthread([task] { task.resume(); }).join();
  }
};

TEST(ForeignAwaiter, a_template_may_wrap_a_wait_and_is_named_if_it_takes_the_task_away) {
  EXPECT_TRUE(Runtime({.workers = 1}).run([]() -> Task<> { co_await WrapsYield(); }));
  EXPECT_DEATH((void)Runtime({.workers = 1}).run([]() -> Task<> { co_await TakesTheTask(); }), "use from_callback");
}

TEST(ForeignAwaiter, go_outside_a_task_is_named) {
  EXPECT_DEATH(go([]() -> Task<> { co_return; }), "use Service::submit");
}

}  // namespace
}  // namespace skerry
