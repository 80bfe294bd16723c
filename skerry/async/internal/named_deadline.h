// SPDX-License-Identifier: Apache-2.0
//
// Lets a client say which call a deadline interrupted. The runtime's own error says only "deadline exceeded".
#pragma once

#include <coroutine>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/async/task.h"

namespace skerry::internal {

/// Returns other errors unchanged, including a deadline error that already names a call.
inline Error name_deadline(Error error, std::string_view call, std::string_view server) {
  if (error.code() != Code::kDeadlineExceeded || error.message() != "deadline exceeded") return error;
  Error named = Error::deadline_exceeded("deadline exceeded while calling {} on {}", call, server);
  // The details say whether the request was sent, and so whether a write may be repeated.
  for (const auto& [name, value] : error.details()) named = std::move(named).with_detail(name, value);
  return named;
}

/// Passes on a failure that at_boundary has intercepted. A cancellation stays a cancellation.
struct PassFailureOn {
  using WakesFiber = void;
  Error error;
  bool by_cancellation = false;

  bool await_ready() const noexcept { return false; }
  template <class P>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<P> frame) noexcept {
    return end_with_error(&frame.promise(), std::move(error), by_cancellation);
  }
  void await_resume() const noexcept {}
};

template <class T>
Task<T> naming_deadline(Task<T> task, std::string call, std::string server) {
  Outcome<T> outcome = co_await at_boundary(std::move(task));
  if (!outcome.result) {
    co_await PassFailureOn{name_deadline(std::move(outcome.result).error(), call, server), outcome.by_cancellation};
  }
  co_return *std::move(outcome.result);
}

}  // namespace skerry::internal
