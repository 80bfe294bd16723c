// SPDX-License-Identifier: Apache-2.0
//
// The finalizer of SplitMix64, for the hashes that callers must agree on.
#pragma once

#include <cstdint>

namespace skerry::discovery {

inline std::uint64_t mix_bits(std::uint64_t value) {
  value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
  value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
  return value ^ (value >> 31);
}

}  // namespace skerry::discovery
