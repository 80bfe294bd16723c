// SPDX-License-Identifier: Apache-2.0
//
// Tells a handler's own 401 or 403 from one that it may have taken over from a server that it called. The calls are
// watched instead of the error, because a handler can reword that, or return the other server's response.
#pragma once

#include <atomic>

#include "skerry/async/internal/fiber.h"

namespace skerry::http::internal {

/// Watches the running task and the children of its scopes. Must be a local variable of that task.
class RefusedCalls {
 public:
  RefusedCalls();
  ~RefusedCalls();
  RefusedCalls(const RefusedCalls&) = delete;
  RefusedCalls& operator=(const RefusedCalls&) = delete;

  bool any() const { return any_; }

  /// Clients call it with the status of each error that a server answers with.
  static void note(int status);

 private:
  const skerry::internal::Fiber* const fiber_ = skerry::internal::Fiber::current();
  std::atomic<bool> any_ = false;
};

}  // namespace skerry::http::internal
