// SPDX-License-Identifier: Apache-2.0
//
// Where the runtime's objects keep what a crash report shows. packaging/skerry_gdb.py reads the same table from the
// program, in this order, because a release build has no debug information for types.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "skerry/async/internal/fiber.h"
#include "skerry/async/internal/request_label.h"
#include "skerry/async/internal/worker.h"

namespace skerry::internal {

// Both compilers support offsetof in any class without virtual bases.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Winvalid-offsetof"
struct TaskLayout {
  std::size_t worker_fiber = offsetof(Worker, fiber_);
  std::size_t id = offsetof(Fiber, id_);
  std::size_t name = offsetof(Fiber, label_.name);
  std::size_t root = offsetof(Fiber, root_);
  std::size_t scope = offsetof(Fiber, scope_);
  std::size_t innermost = offsetof(Fiber, values.innermost_);
  std::size_t inherited = offsetof(Fiber, values.inherited_);
  std::size_t outer = offsetof(ContextValue, outer_);
  std::size_t value = offsetof(ContextValue, value_);
  std::size_t shared = offsetof(ContextValue, shared_);
  std::size_t kind = offsetof(ContextValue, kind_);
  std::size_t replaces_all = offsetof(ContextValue, replaces_all_);
  /// offsetof cannot name the reference CancelNode::fiber_, so this counts back from the next member.
  std::size_t scope_fiber = offsetof(CancelNode, outer_) - sizeof(void*);
  std::size_t parent = offsetof(Continuation, parent);
  std::size_t trace_id = kTraceIdOffset;
  std::size_t label_kind = static_cast<std::size_t>(ValueKind::kRequestLabel);

  // The debugger's script does not need these.
  static constexpr std::size_t kSpawnedAt = offsetof(Fiber, label_.spawned_at);
  static constexpr std::size_t kNextLive = offsetof(Fiber, live_next_);
  static constexpr std::size_t kIsWaiting = offsetof(Fiber, waiting_);
  static constexpr std::size_t kWait = offsetof(Fiber, wait_);
  static constexpr std::size_t kWaitsFor = offsetof(Wait, what_);
  static constexpr std::size_t kWaitingFrame = offsetof(Fiber, frame_);
  static constexpr std::size_t kValues = offsetof(Fiber, values);
  /// The compiler may inline resume(). A pointer to a member function starts with the address of its code.
  static bool is_step_function(std::uintptr_t function) {
    return function == reinterpret_cast<std::uintptr_t>(&Fiber::run_step) ||
           function == std::bit_cast<std::array<std::uintptr_t, 2>>(&Fiber::resume)[0];
  }
};
#pragma GCC diagnostic pop

[[gnu::used, gnu::retain]] inline constexpr TaskLayout kTaskLayout;

}  // namespace skerry::internal
