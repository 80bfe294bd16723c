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

/// How many awaiting frames reports show.
inline constexpr std::size_t kMaxAwaiters = 64;

struct PanicOrigin {
  std::exception_ptr panic;
  std::uint64_t task = 0;
  std::string task_name;
  const void* spawned_at = nullptr;
  /// As awaiters() gives them.
  std::vector<const void*> awaiters;
};

/// The code of a frame and of those that await it, innermost first. On the fiber's worker.
std::vector<const void*> awaiters(PromiseBase* frame);

}  // namespace skerry::internal
