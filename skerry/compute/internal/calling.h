// SPDX-License-Identifier: Apache-2.0
//
// Calls the functions that users pass to pools and resources, which may leave out their last parameter and may or may
// not return a Result.
#pragma once

#include <exception>
#include <string_view>
#include <type_traits>
#include <utility>

#include "skerry/async/panic.h"
#include "skerry/async/task.h"

namespace skerry::internal {

/// f(arguments..., last), or else f(arguments...).
template <class F, class Last, class... Args>
auto call_with_optional(F& f, Last& last, Args&&... arguments) {
  if constexpr (std::is_invocable_v<F&, Args..., Last&>) {
    return f(std::forward<Args>(arguments)..., last);
  } else {
    return f(std::forward<Args>(arguments)...);
  }
}

/// The same, with the outcome as a Result.
template <class F, class Last, class... Args>
auto call_for_result(F& f, Last& last, Args&&... arguments) {
  using R = decltype(internal::call_with_optional(f, last, std::forward<Args>(arguments)...));
  static_assert(!kIsTask<R>, "this function runs outside the workers and cannot be a coroutine: await before or after");
  if constexpr (std::is_void_v<R>) {
    internal::call_with_optional(f, last, std::forward<Args>(arguments)...);
    return Result<>();
  } else {
    return std::conditional_t<kIsResult<R>, R, Result<R>>(
        internal::call_with_optional(f, last, std::forward<Args>(arguments)...));
  }
}

/// Call it in a catch block. A library's message may name files or quote another caller's input, so it is private.
inline Error error_of_library(std::string_view where) {
  return Error::internal("{}: {}", where, panic_message(std::current_exception())).with_private_message();
}

}  // namespace skerry::internal
