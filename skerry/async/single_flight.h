// SPDX-License-Identifier: Apache-2.0
//
// SingleFlight merges concurrent calls for the same key into one. A thousand requests for a user who is not in the
// cache cause a single query.
//
//   SingleFlight<std::string, User> loads;
//   User user = co_await loads.run(id, [this, id] { return users_.load(id); });
//
// The call runs as a separate task. Every caller gets a copy of its value, its error or its panic. If a caller is
// cancelled, the call continues for the others; it is cancelled when its last caller has left.
#pragma once

#include <concepts>
#include <memory>
#include <mutex>
#include <type_traits>
#include <unordered_map>
#include <utility>

#include "skerry/async/internal/spawn.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"

namespace skerry {

/// A result that several callers can share. Wrap a non-copyable value in a std::shared_ptr.
template <class T>
concept SharedValue = std::is_void_v<T> || std::copyable<T>;

/// May be shared between workers. It is not a cache: once a call has ended, the next caller starts a new one.
template <class Key, SharedValue Value>
class SingleFlight {
  struct Call {
    explicit Call(Key of) : key(std::move(of)) {}
    const Key key;
    // Guarded by the state's lock. The fiber that runs the call; null before and after it.
    internal::Fiber* fiber = nullptr;
    std::size_t callers = 0;
    // Written before `ended` is set.
    internal::SpawnEnd<Value> end;
    Event ended;
  };

  struct State {
    // Makes the next caller start a new call. Requires the lock.
    void forget(const Call& call) {
      const auto found = calls.find(call.key);
      if (found != calls.end() && found->second.get() == &call) calls.erase(found);
    }
    std::mutex mutex;
    std::unordered_map<Key, std::shared_ptr<Call>> calls;
  };

  /// Registers a task that is waiting for a call. Lives in that task's frame.
  class Caller {
   public:
    Caller(std::shared_ptr<State> state, Key key) : state_(std::move(state)) {
      std::lock_guard lock(state_->mutex);
      std::shared_ptr<Call>& place = state_->calls[key];
      is_first_ = place == nullptr;
      if (is_first_) place = std::make_shared<Call>(std::move(key));
      call_ = place;
      ++call_->callers;
    }
    Caller(const Caller&) = delete;
    Caller& operator=(const Caller&) = delete;
    ~Caller() {
      std::lock_guard lock(state_->mutex);
      if (--call_->callers > 0) return;
      state_->forget(*call_);
      if (call_->fiber != nullptr) call_->fiber->cancel(internal::CancelState::kCancelled);
    }

    template <class F>
    void start(F f) {
      if (!is_first_) return;
      const auto on_end = [state = state_, call = call_](internal::SpawnEnd<Value> end) noexcept {
        call->end = std::move(end);
        {
          std::lock_guard lock(state->mutex);
          state->forget(*call);
          call->fiber = nullptr;
        }
        call->ended.set();
      };
      std::lock_guard lock(state_->mutex);
      call_->fiber = internal::spawn_on(*Worker::current(), nullptr, "single flight", on_end, std::move(f));
    }
    Call& call() const { return *call_; }

   private:
    std::shared_ptr<State> state_;
    std::shared_ptr<Call> call_;
    bool is_first_ = false;
  };

 public:
  /// Joins the call in progress for this key, or starts f(), which returns a Task<Value>, on this worker, with this
  /// task's trace and baggage but without its deadline. f is kept until the call ends, which may be after this task has
  /// ended, so everything it refers to must be owned by it or outlive the call.
  template <class F>
  Task<Value> run(Key key, F f) {
    static_assert(std::same_as<internal::TaskValue<F>, Value>,
                  "SingleFlight::run: the function must return Task<Value>");
    Caller caller(state_, std::move(key));
    caller.start(std::move(f));
    co_await caller.call().ended.wait();
    const internal::SpawnEnd<Value>& end = caller.call().end;
    if (end.panic) std::rethrow_exception(end.panic);
    if constexpr (std::is_void_v<Value>) {
      co_await Result<Value>(*end.result);
    } else {
      co_return co_await Result<Value>(*end.result);
    }
  }

 private:
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace skerry
