// SPDX-License-Identifier: Apache-2.0
//
// The cancellation context of a writing handler (skerry/http/internal/hang_up.h). It shields the handler from its
// connection, which waits for it, and so keeps counting toward the server's limits and its stop.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>

#include "skerry/async/timeout.h"
#include "skerry/http/server/connection.h"

namespace skerry::http::internal {

/// Per worker. A further handler is cancelled when its client hangs up.
inline constexpr std::size_t kMaxAbandonedWrites = 1024;

/// Must be a local variable of the request's task.
class RunningWrite : private skerry::internal::TimerNode {
 public:
  RunningWrite(ServerWorker& worker, ServerExchange& exchange, std::chrono::milliseconds grace);
  ~RunningWrite();
  RunningWrite(const RunningWrite&) = delete;
  RunningWrite& operator=(const RunningWrite&) = delete;

  /// Until begin(), a hang-up cancels the request, because its handler has done nothing yet.
  void postpone() { is_postponed_ = true; }
  /// False if that has happened. Like mark_as_read(), it may be called on the worker that runs the handler.
  bool begin() { return is_postponed_.exchange(false); }
  void mark_as_read() { is_read_ = true; }
  void on_hang_up();
  /// `reason` must be a literal.
  void cut_off(const char* reason);
  /// Leaves the context, and logs what no client will see. Returns whether the handler went on without its client.
  bool end(const Error* error, bool by_cancellation);

 private:
  ServerWorker& worker_;
  ServerExchange& exchange_;
  const std::chrono::milliseconds grace_;
  skerry::internal::CancelGuard context_;
  const char* cut_off_because_ = "its deadline passed";
  std::atomic<bool> is_read_ = false;
  std::atomic<bool> is_postponed_ = false;
  bool has_lost_client_ = false;
};

}  // namespace skerry::http::internal
