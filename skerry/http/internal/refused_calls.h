// SPDX-License-Identifier: Apache-2.0
//
// Tells a handler's own 401 or 403 from one that it may have taken over from a server that it called. Neither the error
// nor the task tells: a handler can reword an error, return another server's response, or have another task make the
// call. The trace follows the request into all of these.
#pragma once

#include <atomic>
#include <string>

namespace skerry::http::internal {

/// Watches the calls of the running task's trace. Where either side has no trace, every call counts.
class RefusedCalls {
 public:
  RefusedCalls();
  ~RefusedCalls();
  RefusedCalls(const RefusedCalls&) = delete;
  RefusedCalls& operator=(const RefusedCalls&) = delete;

  bool any() const { return any_; }

  /// Clients call it in the caller's task with the status that a server answers with, also one in this process.
  static void note(int status);

 private:
  const std::string trace_id_;
  std::atomic<bool> any_ = false;
};

}  // namespace skerry::http::internal
