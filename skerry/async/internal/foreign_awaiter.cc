// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/foreign_awaiter.h"

#include <mutex>

#include "skerry/async/internal/fiber.h"
#include "skerry/base/check.h"

namespace skerry::internal {
namespace {

struct RelayPromise;
using RelayHandle = std::coroutine_handle<RelayPromise>;

struct Relay {
  using promise_type = RelayPromise;
  RelayHandle handle;
};

struct RelayPromise final : Wait {
  struct Wake : std::suspend_always {
    void await_suspend(RelayHandle relay) const noexcept {
      const std::lock_guard held(relay.promise().lock);
      if (relay.promise().fiber->try_claim()) relay.promise().fiber->wake();
    }
  };

  RelayPromise() : Wait("another library") {}
  Relay get_return_object() { return {RelayHandle::from_promise(*this)}; }
  std::suspend_always initial_suspend() const noexcept { return {}; }
  Wake final_suspend() const noexcept { return {}; }
  void return_void() const noexcept {}
  void unhandled_exception() const noexcept {}
  bool cancel() noexcept override { return false; }

  Fiber* const fiber = Fiber::current();
  /// Keeps the task, and so its worker, from ending while the other thread is still in wake().
  ShortLock lock;
};

Relay make_relay() { co_return; }

}  // namespace

std::coroutine_handle<> ForeignWait::begin(PromiseBase* frame) {
  note_task();
  const RelayHandle relay = make_relay().handle;
  fiber_->begin_wait(&relay.promise(), frame);
  return relay_ = relay;
}

void ForeignWait::note_task() { fiber_ = Fiber::current(); }

void ForeignWait::end() {
  if (fiber_ == nullptr) return;
  SKERRY_CHECK(fiber_ == Fiber::current(),
               "an awaiter resumed a task outside its worker; let await_suspend take a plain std::coroutine_handle<>, "
               "or use from_callback()");
  if (!relay_) return;
  const auto relay = RelayHandle::from_address(std::exchange(relay_, nullptr).address());
  {
    const std::lock_guard held(relay.promise().lock);
    // The awaiter may have declined to suspend, or thrown.
    fiber_->abandon_wait();
  }
  relay.destroy();
}

}  // namespace skerry::internal
