// SPDX-License-Identifier: Apache-2.0
//
// OnDemand opens a connection when it is first needed and closes it once nobody has used it for a while, so that a
// dashboard that nobody looks at holds no threads, sockets or caches. Thread-safe.
//
//   OnDemand<BrokerSession> broker([options] { return BrokerSession::open(options); });
//   const std::shared_ptr<BrokerSession> session = co_await broker.get();
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <utility>

#include "skerry/async/go.h"
#include "skerry/async/sync.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"

namespace skerry::platform {

inline constexpr std::chrono::seconds kConnectionIdleTimeout{20};

/// T has `Task<> close()`.
template <class T>
class OnDemand {
 public:
  using Open = std::function<Task<std::shared_ptr<T>>()>;

  explicit OnDemand(Open open, std::chrono::nanoseconds idle_timeout = kConnectionIdleTimeout)
      : state_(std::make_shared<State>()) {
    state_->open = std::move(open);
    state_->idle_timeout = idle_timeout;
  }

  /// The connection stays open for as long as the caller keeps the pointer.
  Task<std::shared_ptr<T>> get() {
    const Mutex::Guard guard = co_await state_->mutex.lock();
    if (state_->stopped.is_set()) co_return Error::unavailable("the dashboard is shutting down");
    if (!state_->value) {
      state_->value = co_await state_->open();
      go_named("close when idle", close_when_idle, state_);
    }
    state_->last_use = steady_now();
    co_return state_->value;
  }

  Task<> stop() {
    const Mutex::Guard guard = co_await state_->mutex.lock();
    state_->stopped.set();
    if (const std::shared_ptr<T> value = std::exchange(state_->value, nullptr)) co_await value->close();
  }

 private:
  struct State {
    Open open;
    std::chrono::nanoseconds idle_timeout{};
    Mutex mutex;
    std::shared_ptr<T> value;
    std::chrono::steady_clock::time_point last_use;
    Event stopped;
  };

  static Task<> close_when_idle(std::shared_ptr<State> state) {
    std::shared_ptr<T> idle;
    for (auto due = steady_now() + state->idle_timeout; !idle;) {
      (void)co_await with_deadline(due, state->stopped.wait()).result();
      const Mutex::Guard guard = co_await state->mutex.lock();
      if (state->stopped.is_set()) co_return;
      if (state->value.use_count() > 1) state->last_use = steady_now();
      due = state->last_use + state->idle_timeout;
      if (steady_now() >= due) idle = std::exchange(state->value, nullptr);
    }
    co_await idle->close();
  }

  const std::shared_ptr<State> state_;
};

}  // namespace skerry::platform
