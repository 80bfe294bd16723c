// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/ids.h"

#include <fmt/core.h>
#include <sys/random.h>

#include <array>
#include <bit>
#include <chrono>

#include "skerry/base/check.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"

namespace skerry {
namespace {

// xoshiro256++ by Blackman and Vigna (https://prng.di.unimi.it/): small, fast and good enough for ids.
class Xoshiro {
 public:
  Xoshiro() { seed_by_system(); }

  void seed_by_system() {
    // getrandom only fails on invalid arguments; an all-zero state would be a fixed point.
    SKERRY_CHECK(::getrandom(state_.data(), sizeof state_, 0) == sizeof state_,
                 "getrandom() failed, so the random generator cannot be seeded");
    state_[0] |= 1;
  }

  // Uses splitmix64, as the authors advise: similar seeds yield uncorrelated states.
  void seed(std::uint64_t seed) {
    for (std::uint64_t& word : state_) {
      std::uint64_t mixed = seed += 0x9e3779b97f4a7c15;
      mixed = (mixed ^ (mixed >> 30)) * 0xbf58476d1ce4e5b9;
      mixed = (mixed ^ (mixed >> 27)) * 0x94d049bb133111eb;
      word = mixed ^ (mixed >> 31);
    }
  }

  std::uint64_t next() {
    const std::uint64_t result = std::rotl(state_[0] + state_[3], 23) + state_[0];
    const std::uint64_t shifted = state_[1] << 17;
    state_[2] ^= state_[0];
    state_[3] ^= state_[1];
    state_[1] ^= state_[2];
    state_[0] ^= state_[3];
    state_[2] ^= shifted;
    state_[3] = std::rotl(state_[3], 45);
    return result;
  }

 private:
  std::array<std::uint64_t, 4> state_{};
};

Xoshiro& thread_generator() {
  thread_local Xoshiro generator;
  return generator;
}

}  // namespace

std::uint64_t random_u64() { return thread_generator().next(); }

void seed_thread_random(std::optional<std::uint64_t> seed) {
  if (seed) {
    thread_generator().seed(*seed);
  } else {
    thread_generator().seed_by_system();
  }
}

std::uint64_t random_below(std::uint64_t bound) {
  SKERRY_CHECK(bound > 0, "random_below() needs a bound greater than 0");
  // Values in the incomplete last block of the range would make small results likelier: draw again.
  const std::uint64_t incomplete = (0 - bound) % bound;
  for (;;) {
    const std::uint64_t value = random_u64();
    if (value >= incomplete) return value % bound;
  }
}

// The gateway makes one for each request, so it does without a format string.
std::string random_id() {
  const std::array bits{std::byteswap(random_u64()), std::byteswap(random_u64())};
  return hex_encode({reinterpret_cast<const char*>(bits.data()), sizeof bits});
}

std::string time_ordered_id() {
  const auto now = system_now().time_since_epoch();
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
  return fmt::format("{:012x}{:016x}{:04x}", static_cast<std::uint64_t>(ms) & 0xffffffffffffULL, random_u64(),
                     random_u64() & 0xffffU);
}

}  // namespace skerry
