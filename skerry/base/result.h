// SPDX-License-Identifier: Apache-2.0
//
// Result<T> holds either a T or an Error. In a coroutine, `co_await result` returns the T or fails the task with the
// error (skerry/async/task.h). In a plain function, return early:
//
//   Result<int> port = parse_port(text);
//   if (!port) return fail(std::move(port));
#pragma once

#include <expected>
#include <utility>

#include "skerry/base/error.h"

namespace skerry {

template <class T = void>
using Result = std::expected<T, Error>;

/// Propagates the error of a failed result from a function that returns any Result type.
/// Precondition: `result` holds an error.
template <class T>
[[nodiscard]] std::unexpected<Error> fail(Result<T>&& result) {
  return std::unexpected<Error>(std::move(result).error());
}

/// Wraps an error so that it converts to any Result type.
[[nodiscard]] inline std::unexpected<Error> fail(Error error) { return std::unexpected<Error>(std::move(error)); }

}  // namespace skerry
