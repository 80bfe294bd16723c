// SPDX-License-Identifier: Apache-2.0
//
// ResultInPlace awaits a task like `.result()`, but leaves the value in the task's frame until it is taken. Use it for
// values that are large or moved on every request: otherwise the awaiting frame needs room for them too.
//
//   ResultInPlace<Response> response(handle(request));
//   if (co_await response) send(response.value());
#pragma once

#include <coroutine>
#include <exception>
#include <optional>
#include <utility>

#include "skerry/async/task.h"

namespace skerry::internal {

template <class T>
class ResultInPlace final : public OwnedTask<T> {
 public:
  explicit ResultInPlace(Task<T> task) : OwnedTask<T>(Delivery::kResult, task.release()) {}

  /// False when the task has failed. Rethrows a panic.
  bool await_resume() const {
    if (error_) return false;
    if (this->child_.promise().has_panic()) std::rethrow_exception(this->child_.promise().panic());
    return true;
  }
  /// Valid if await_resume() returned true. May be moved from.
  T& value() { return this->child_.promise().value(); }
  /// Valid if await_resume() returned false.
  const Error& error() const { return *error_; }

  void drop_child() noexcept override { std::exchange(this->child_, nullptr).destroy(); }
  void deliver(Error&& error, bool) noexcept override { error_.emplace(std::move(error)); }

 private:
  std::optional<Error> error_;
};

}  // namespace skerry::internal
