// SPDX-License-Identifier: Apache-2.0
//
// Bulkhead limits the number of concurrent calls, so that one slow target cannot use up a service's memory and
// connections. Further calls wait in a bounded FIFO queue and are rejected immediately when the queue is full.
//
//   Bulkhead reports({.running = 8, .waiting = 32});
//   Report report = co_await reports([&] { return make_report(id); });
#pragma once

#include <cstddef>
#include <type_traits>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/base/defer.h"

namespace skerry {

struct BulkheadLimits {
  /// The maximum numbers of concurrent calls (at least 1) and of queued calls.
  std::size_t running = 16;
  std::size_t waiting = 64;
};

/// Thread-safe. Must outlive the calls that share it.
class Bulkhead {
 public:
  explicit Bulkhead(BulkheadLimits limits = {})
      : limits_(limits), places_(limits.running + limits.waiting), slots_(limits.running) {}

  /// Waits for a free slot, then runs the Task that f() returns. Fails with RESOURCE_EXHAUSTED if the queue is full,
  /// which is the server's fault: a client gets 503. The caller's deadline and cancellation apply to the wait.
  template <class F>
  auto operator()(F f) -> std::invoke_result_t<F&> {
    if (!places_.try_acquire()) {
      co_await Error::resource_exhausted("bulkhead is full: {} calls are running and {} are queued; retry later",
                                         limits_.running, limits_.waiting)
          .as_server_fault();
    }
    const Defer leave([&] { places_.release(); });
    co_await slots_.acquire();
    const Defer free_slot([&] { slots_.release(); });
    co_return co_await f();
  }

 private:
  const BulkheadLimits limits_;
  Semaphore places_;
  Semaphore slots_;
};

}  // namespace skerry
