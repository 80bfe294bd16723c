// SPDX-License-Identifier: Apache-2.0
//
// from_callback lets a task await a library that answers by calling back, from any thread. The task continues on its
// own worker. The callback may come after the task has given up, so it must own what it uses.
//
//   Quote quote = co_await from_callback<Quote>([&](Completer<Quote> done) { feed.request("ACME", done); });
//
// A task can also await another library's awaiter, if its await_suspend takes a plain std::coroutine_handle<>. The task
// returns to its worker afterwards, but cannot be cancelled meanwhile.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <type_traits>
#include <utility>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"

namespace skerry {

namespace internal {

/// Shared by the waiting task and the completers. Thread-safe.
class CallbackState {
 public:
  /// Calls `store` unless the task has its answer or has given up, and returns whether it did.
  bool complete(const std::function<void()>& store);
  void lose_last_completer();
  Task<> wait(std::function<void()> start, std::chrono::milliseconds timeout);
  std::stop_token stop_token() const { return stop_.get_token(); }

 private:
  /// Returns whether the answer came in time.
  bool end_wait();

  std::mutex mutex_;
  bool was_called_ = false;
  bool is_answered_ = false;
  bool is_waiting_ = true;
  Event ended_;
  std::stop_source stop_;
};

template <class T>
struct CallbackOutcome : CallbackState {
  std::optional<Result<T>> result;
};

}  // namespace internal

/// The callback of from_callback. Any thread may copy and call it. A call returns false if its answer is dropped
/// because the task has given up, or because it is the second, which is also logged as an error.
template <class T = void>
class Completer {
 public:
  explicit Completer(const std::shared_ptr<internal::CallbackOutcome<T>>& state)
      : state_(state.get(), [state](auto*) { state->lose_last_completer(); }) {}

  bool operator()(Result<T> result) const {
    return state_->complete([&] { state_->result.emplace(std::move(result)); });
  }
  bool operator()(Error error) const { return (*this)(Result<T>(std::unexpect, std::move(error))); }
  bool operator()() const
    requires std::is_void_v<T>
  {
    return (*this)(Result<>());
  }
  /// A stop is requested when the task gives up. Use a std::stop_callback to cancel the library's operation.
  std::stop_token stop_token() const { return state_->stop_token(); }

 private:
  std::shared_ptr<internal::CallbackOutcome<T>> state_;
};

/// Calls start(Completer<T>) on this worker, and returns the value or the error that the completer gets. Cancellation
/// ends the wait at once. Fails with DEADLINE_EXCEEDED after `timeout`, and with INTERNAL if `start` throws or if all
/// copies of the completer are destroyed without a call.
template <class T = void, class F>
Task<T> from_callback(F start, std::chrono::milliseconds timeout = std::chrono::minutes(5)) {
  const auto state = std::make_shared<internal::CallbackOutcome<T>>();
  co_await state->wait([&] { start(Completer<T>(state)); }, timeout);
  co_return co_await *std::move(state->result);
}

}  // namespace skerry
