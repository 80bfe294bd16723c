// SPDX-License-Identifier: Apache-2.0
//
// Live<T> holds a value that changes while it is being read, such as dynamic configuration or the instances of a
// service. Readers take immutable snapshots and can wait for changes. A Live is a handle: copies share the same value.
//
//   Live<Limits> limits(Limits{});
//   auto now = limits.get();                       // std::shared_ptr<const Limits>
//   Live<Limits>::Watcher watcher = limits.watch();
//   for (;;) apply(*co_await watcher.changed());   // always the latest value; intermediate ones may be skipped
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <type_traits>
#include <utility>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"

namespace skerry {

namespace internal {
/// Returns an owner of `value`. Once that is marked as replaced, its last reader leaves the value to a spare worker.
std::shared_ptr<const void> hold_live_value(std::shared_ptr<const void> value);
void mark_as_replaced(const std::shared_ptr<const void>& held);
}  // namespace internal

template <class T>
class Live {
  struct State {
    std::mutex mutex;
    std::shared_ptr<const T> value;
    // Written under the mutex. A Reader checks it without the mutex.
    std::atomic<std::uint64_t> version = 0;
    // Set when the value changes. Each version has its own event, so a waiter cannot miss a change.
    std::shared_ptr<Event> changed = std::make_shared<Event>();
  };

 public:
  using Snapshot = std::shared_ptr<const T>;

  /// Waits for versions newer than the last one it has seen. Use it from one task at a time.
  class Watcher {
   public:
    /// Waits for a version newer than the one last returned (initially, the one at watch()) and returns it.
    /// Cancellation ends the task.
    Task<Snapshot> changed() {
      for (;;) {
        std::shared_ptr<Event> event;
        {
          std::lock_guard lock(state_->mutex);
          if (state_->version != seen_) {
            seen_ = state_->version;
            co_return state_->value;
          }
          event = state_->changed;
        }
        co_await event->wait();
      }
    }

   private:
    friend class Live;
    Watcher(std::shared_ptr<State> state, std::uint64_t seen) : state_(std::move(state)), seen_(seen) {}
    std::shared_ptr<State> state_;
    std::uint64_t seen_;
  };

  /// Reads the value without a lock or a reference count unless it has changed, for hot paths. Use it from one task at
  /// a time. A reference that it returns is valid until the next read.
  class Reader {
   public:
    const T& operator*() {
      if (state_->version.load(std::memory_order_relaxed) != seen_) [[unlikely]] {
        refresh();
      }
      return *value_;
    }
    const T* operator->() { return &**this; }

   private:
    friend class Live;
    explicit Reader(std::shared_ptr<State> state) : state_(std::move(state)) { refresh(); }
    void refresh() {
      const Snapshot previous = std::move(value_);  // destroyed after the mutex is released
      std::lock_guard lock(state_->mutex);
      value_ = state_->value;
      seen_ = state_->version;
    }
    std::shared_ptr<State> state_;
    Snapshot value_;
    std::uint64_t seen_ = 0;
  };

  explicit Live(T initial) : state_(std::make_shared<State>()) {
    state_->value = hold(std::make_shared<const T>(std::move(initial)));
  }

  /// Returns the current value. Thread-safe.
  Snapshot get() const {
    std::lock_guard lock(state_->mutex);
    return state_->value;
  }
  /// Replaces the value and wakes the watchers. A runtime with spare workers frees the old value there. Thread-safe.
  void set(T value) const {
    Snapshot next = hold(std::make_shared<const T>(std::move(value)));
    std::shared_ptr<Event> changed;
    {
      std::lock_guard lock(state_->mutex);
      state_->value.swap(next);
      ++state_->version;
      changed = std::exchange(state_->changed, std::make_shared<Event>());
    }
    changed->set();
    internal::mark_as_replaced(std::move(next));
  }
  /// Returns a reader that always sees the current value.
  Reader reader() const { return Reader(state_); }
  /// Returns a watcher for changes after the current value.
  Watcher watch() const {
    std::lock_guard lock(state_->mutex);
    return Watcher(state_, state_->version);
  }

 private:
  static Snapshot hold(Snapshot value) {
    if constexpr (std::is_trivially_destructible_v<T>) return value;
    return std::static_pointer_cast<const T>(internal::hold_live_value(std::move(value)));
  }

  std::shared_ptr<State> state_;
};

}  // namespace skerry
