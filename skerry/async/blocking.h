// SPDX-License-Identifier: Apache-2.0
//
// blocking runs work that blocks a thread (file I/O, a database call, getaddrinfo) on a bounded thread pool. Only the
// calling task is suspended; its worker keeps running other tasks.
//
//   std::string text = co_await blocking([path] { return read_file(path); });
#pragma once

#include <exception>
#include <optional>
#include <type_traits>
#include <utility>

#include "skerry/async/internal/blocking_pool.h"
#include "skerry/async/task.h"

namespace skerry {

namespace internal {

template <class R>
struct BlockingValue {
  using Type = R;
};
template <class T>
struct BlockingValue<Result<T>> {
  using Type = T;
};

template <class F>
class BlockingCall final : public BlockingJob {
 public:
  using R = std::invoke_result_t<F&>;
  explicit BlockingCall(F function) : function_(std::move(function)) {}

  void execute() noexcept override {
    try {
      if constexpr (std::is_void_v<R>) {
        function_();
        value_.emplace();
      } else {
        value_.emplace(function_());
      }
    } catch (...) {
      panic_ = std::current_exception();
    }
  }
  Stored<R> take() {
    if (panic_) std::rethrow_exception(panic_);
    return std::move(*value_);
  }

 private:
  F function_;
  std::optional<Stored<R>> value_;
  std::exception_ptr panic_;
};

}  // namespace internal

/// Call this at the start of a function that blocks its thread. In debug and sanitizer builds of the library, it aborts
/// with a report that names `call` if it is called from a task. Debug builds check sleep, system and getaddrinfo
/// automatically. They check usleep and nanosleep too. An installed Skerry is optimised and makes none of these checks,
/// even for a service that is a debug build. The watchdog then reports the stall.
void check_may_block(const char* call);

/// Calls f on a pool thread and returns its value. An error in a returned Result is propagated, and an exception is
/// rethrown as a panic. The task owns f and its captures. If it is cancelled before f starts, f never runs; after that,
/// it waits for f so that the outcome is known. Fails with RESOURCE_EXHAUSTED if the queue is full (see
/// RuntimeOptions).
template <class F>
Task<typename internal::BlockingValue<std::invoke_result_t<F&>>::Type> blocking(F f) {
  using R = std::invoke_result_t<F&>;
  internal::BlockingCall<F> call(std::move(f));
  Result<> queued = co_await internal::BlockingWait(call);
  co_await std::move(queued);
  if constexpr (std::is_void_v<R>) {
    call.take();
  } else if constexpr (internal::kIsResult<R>) {
    if constexpr (std::is_void_v<typename R::value_type>) {
      co_await call.take();
    } else {
      co_return co_await call.take();
    }
  } else {
    co_return call.take();
  }
}

}  // namespace skerry
