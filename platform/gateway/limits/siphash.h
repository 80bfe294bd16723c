// SPDX-License-Identifier: Apache-2.0
//
// SipHash-2-4 (Aumasson and Bernstein, 2012). Clients choose the names that limits count by; with a keyed hash, one
// client cannot construct a name that shares another's counter. OpenSSL's version allocates on every call.
#pragma once

#include <bit>
#include <cstdint>
#include <string_view>

#include "skerry/base/byte_order.h"

namespace skerry::platform::gateway {

inline std::uint64_t siphash(std::uint64_t key0, std::uint64_t key1, std::string_view bytes) {
  std::uint64_t a = key0 ^ 0x736f6d6570736575;
  std::uint64_t b = key1 ^ 0x646f72616e646f6d;
  std::uint64_t c = key0 ^ 0x6c7967656e657261;
  std::uint64_t d = key1 ^ 0x7465646279746573;
  const auto mix = [&](int rounds) {
    for (int i = 0; i < rounds; ++i) {
      a += b;
      c += d;
      b = std::rotl(b, 13) ^ a;
      d = std::rotl(d, 16) ^ c;
      a = std::rotl(a, 32) + d;
      c += b;
      b = std::rotl(b, 17) ^ c;
      d = std::rotl(d, 21) ^ a;
      c = std::rotl(c, 32);
    }
  };
  const auto absorb = [&](std::uint64_t word) {
    d ^= word;
    mix(2);
    a ^= word;
  };
  std::uint64_t last = std::uint64_t{bytes.size()} << 56;
  while (bytes.size() >= 8) absorb(take_integer<std::uint64_t>(bytes));
  for (int shift = 0; !bytes.empty(); shift += 8) last |= std::uint64_t{take_integer<std::uint8_t>(bytes)} << shift;
  absorb(last);
  c ^= 0xff;
  mix(4);
  return a ^ b ^ c ^ d;
}

}  // namespace skerry::platform::gateway
