// SPDX-License-Identifier: Apache-2.0
//
// recovered catches a panic, like Go's `recover`. Use it in the few places that must survive a bug in unknown code;
// requests, events and children of scopes already have a panic boundary.
//
//   std::expected<Page, CaughtPanic> page = co_await recovered(plugin.render(request));
//   if (!page) co_await page.error().error();
//
// Errors and cancellation are not panics and propagate as usual.
#pragma once

#include <exception>
#include <expected>
#include <string>
#include <type_traits>
#include <utility>

#include "skerry/async/panic.h"
#include "skerry/async/task.h"

namespace skerry {

struct CaughtPanic {
  std::exception_ptr exception;
  /// The results of panic_message() and panic_origin().
  std::string message;
  std::string origin;

  /// Returns an INTERNAL error with the message.
  Error error() const { return Error::internal("panic: {}", message); }
};

/// Runs the task and returns its value, or the panic that ended it.
template <class T>
Task<std::expected<T, CaughtPanic>> recovered(Task<T> task) {
  try {
    if constexpr (std::is_void_v<T>) {
      co_await std::move(task);
      co_return std::expected<void, CaughtPanic>();
    } else {
      co_return co_await std::move(task);
    }
  } catch (...) {
    const std::exception_ptr caught = std::current_exception();
    co_return std::unexpected(CaughtPanic{caught, panic_message(caught), panic_origin(caught)});
  }
}

}  // namespace skerry
