// SPDX-License-Identifier: Apache-2.0
//
// Work that takes the same time in C++ and Go, because each instruction waits for the one before.
#pragma once

#include <cstdint>

namespace bench {

inline std::uint64_t crunch(std::uint64_t rounds) {
  std::uint64_t value = rounds;
  for (std::uint64_t i = 0; i < rounds; ++i) value = (value ^ (value >> 29)) * 0x2545f4914f6cdd1d;
  return value;
}

}  // namespace bench
