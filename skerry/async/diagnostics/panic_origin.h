// SPDX-License-Identifier: Apache-2.0
//
// Where a panic came from, for the boundary that catches it: the frames are gone by then. Taken when an exception first
// leaves a task, kept by the worker until the next one, and handed on where a scope throws a child's panic again.
// Internal to async/; see panic_origin() in panic.h.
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
