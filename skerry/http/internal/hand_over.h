// SPDX-License-Identifier: Apache-2.0
//
// Runs a request's handler on another worker than that of its connection. The handler notices no difference: it keeps
// its context, and both bodies may stream.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "skerry/http/message.h"

namespace skerry::internal {
class StepCost;
}

namespace skerry::http::internal {

/// Runs the task that its argument returns on another worker, as a child of the caller.
using MoveTask = std::function<Task<>(std::function<Task<>()>)>;

/// What the caller knows about a handler.
enum class HandlerShape : std::uint8_t {
  kAny,
  /// It begins by reading the whole body.
  kUnary,
  /// It only returns a producer, which can run on any worker.
  kStream,
};

/// Attached to a request that has waited for a spare worker.
struct WaitedFor {
  std::chrono::nanoseconds time;
};

/// Whether the running task is a server's, has not been handed over, and will not take over the connection.
bool can_hand_over(const Request& request);

/// Call it in a server's task. `cost` gets the duration of the handler's steps, and may be null.
Task<Response> hand_over(MoveTask move, Handler handler, Request request, HandlerShape shape = HandlerShape::kAny,
                         skerry::internal::StepCost* cost = nullptr);

}  // namespace skerry::http::internal
