// SPDX-License-Identifier: Apache-2.0
//
// Records a panic's origin for panic_origin() (panic.h), because the frames are destroyed by the time it is caught. The
// origin is captured when an exception first escapes a task, kept by the worker until the next panic, and forwarded
// when a scope rethrows a child's panic.
#pragma once

#include <cstdint>
#include <exception>
#include <string>
#include <vector>

#include "skerry/async/internal/fiber.h"

namespace skerry::internal {

/// Maximum number of awaiting frames in a report.
inline constexpr std::size_t kMaxAwaiters = 64;

struct PanicOrigin {
  std::exception_ptr panic;
  std::uint64_t task = 0;
  std::string task_name;
  const void* spawned_at = nullptr;
  /// As returned by awaiters().
  std::vector<const void*> awaiters;
};

/// Returns the code addresses of a frame and its awaiters, innermost first. Call on the fiber's worker.
std::vector<const void*> awaiters(PromiseBase* frame);

}  // namespace skerry::internal
