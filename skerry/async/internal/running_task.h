// SPDX-License-Identifier: Apache-2.0
//
// What a profiler needs to know of the task that the calling thread works for: who awaits it, and for which request.
// Its functions are safe in a signal handler, and in the middle of any change to the task.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "skerry/async/internal/safe_memory.h"

namespace skerry::internal {

class ContextValues;
class Fiber;

/// The blocking call that runs on this thread. Stack frames above `stack_base` are the pool's own.
struct BlockingCallOfThread {
  const ContextValues* values = nullptr;
  std::uintptr_t stack_base = 0;
  /// The tasks that wait for it. A batch has several.
  std::span<Fiber* const> callers = {};
};
inline constinit thread_local BlockingCallOfThread blocking_call_of_thread;

/// Whether the function that starts at this address is the one from which a worker resumes a task.
bool resumes_tasks(std::uintptr_t function) noexcept;

/// "GET", "event" or the like, or empty outside a request. Only for a simulation, where no task changes meanwhile.
std::string_view running_request_method() noexcept;

struct TaskTrace {
  std::size_t awaiters = 0;
  std::size_t route_bytes = 0;
};

/// Stores the code addresses of the coroutines that await the running one, innermost first, and a text such as
/// "GET /orders/{id}". `coroutine` is the running one's frame, or 0 if that is unknown. For a blocking call, it stores
/// the waiting task's coroutines. Within a request, the chain continues through the owners of scopes.
TaskTrace trace_running_task(SafeMemory& memory, std::uintptr_t coroutine, std::span<std::uintptr_t> awaiters,
                             std::span<char> route) noexcept;

}  // namespace skerry::internal
