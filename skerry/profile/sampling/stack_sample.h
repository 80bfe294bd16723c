// SPDX-License-Identifier: Apache-2.0
//
// StackSample is where a thread is: its stack up to the running coroutine, then the coroutines that await that one, and
// the request that they serve.
#pragma once

#include <ucontext.h>

#include <array>
#include <cstddef>
#include <cstdint>

namespace skerry::profile {

/// A deeper stack loses its outer frames, but keeps up to kMaxSampledAwaiters awaiters.
inline constexpr std::size_t kMaxSampledFrames = 128;
inline constexpr std::size_t kMaxSampledAwaiters = 64;
inline constexpr std::size_t kMaxRouteBytes = 200;
/// Marks the address of an awaiting coroutine, which is that of its start.
inline constexpr std::uintptr_t kAwaiterBit = std::uintptr_t{1} << 63;

struct StackSample {
  /// Samples the calling thread at `context`, leaving out the frames before the one that `return_address` leads to, if
  /// that is not 0. Safe in a signal handler. May change errno.
  explicit StackSample(const ucontext_t& context, std::uintptr_t return_address = 0) noexcept;

  /// Innermost first.
  std::array<std::uintptr_t, kMaxSampledFrames + kMaxSampledAwaiters> code;
  std::size_t depth = 0;
  std::array<char, kMaxRouteBytes> route;
  std::size_t route_bytes = 0;
};

}  // namespace skerry::profile
