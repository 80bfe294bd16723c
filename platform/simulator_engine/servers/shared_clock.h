// SPDX-License-Identifier: Apache-2.0
//
// The memory that the simulator shares with the library that it preloads into a real server (shim.cc).
#pragma once

#include <cstdint>

namespace skerry::platform::simulator {

/// The descriptor of that memory, in the server.
inline constexpr int kSharedClockDescriptor = 900;

struct SharedClock {
  /// Microseconds since 1970.
  std::int64_t now_us;
  /// A server's random bytes follow from it.
  std::uint64_t seed;
};

}  // namespace skerry::platform::simulator
