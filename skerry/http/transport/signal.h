// SPDX-License-Identifier: Apache-2.0
//
// Signal wakes a single waiting task on the same worker, without a lock. As with a condition variable, the waiter
// checks its condition in a loop.
#pragma once

#include <coroutine>

#include "skerry/async/context.h"
#include "skerry/async/internal/fiber.h"
#include "skerry/base/check.h"

namespace skerry::http::internal {

class Signal {
 public:
  Signal() = default;
  Signal(const Signal&) = delete;
  Signal& operator=(const Signal&) = delete;
  ~Signal() { SKERRY_CHECK(fiber_ == nullptr, "a Signal was destroyed while a task was waiting on it"); }

  class SignalWait final : public skerry::internal::Wait {
   public:
    SignalWait(Signal& signal, const char* what) : Wait(what), signal_(signal) {}
    bool await_ready() const noexcept { return false; }
    template <class P>
    std::coroutine_handle<> await_suspend(std::coroutine_handle<P> frame) noexcept {
      skerry::internal::Fiber* fiber = skerry::internal::Fiber::current();
      if (fiber->cancelled()) return skerry::internal::end_cancelled(&frame.promise());
      SKERRY_CHECK(signal_.fiber_ == nullptr, "concurrent reads or writes of one body; use it from one task at a time");
      fiber->begin_wait(this, &frame.promise());
      signal_.fiber_ = fiber;
      return std::noop_coroutine();
    }
    void await_resume() const noexcept {}
    bool cancel() noexcept override {
      skerry::internal::Fiber* fiber = signal_.fiber_;
      if (fiber == nullptr || !fiber->try_claim()) return false;
      signal_.fiber_ = nullptr;
      return true;
    }

   private:
    Signal& signal_;
  };

  /// `co_await signal.wait("what for")`: until the next `notify`. `what` must be a literal.
  SignalWait wait(const char* what) { return {*this, what}; }

  /// Wakes the waiter, if there is one.
  void notify() {
    skerry::internal::Fiber* fiber = fiber_;
    if (fiber == nullptr) return;
    fiber_ = nullptr;
    if (fiber->try_claim()) fiber->wake();
  }
  bool has_waiter() const { return fiber_ != nullptr; }

 private:
  skerry::internal::Fiber* fiber_ = nullptr;
};

}  // namespace skerry::http::internal
