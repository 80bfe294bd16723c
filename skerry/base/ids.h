// SPDX-License-Identifier: Apache-2.0
//
// Random numbers and IDs. Each thread has its own generator, seeded by the operating system. It is not
// cryptographically secure: use it for IDs and jitter, not for secrets. A simulation (skerry/sim) seeds it to make runs
// reproducible.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace skerry {

/// Returns 64 random bits from the calling thread's generator (xoshiro256++, seeded by getrandom(2)).
std::uint64_t random_u64();

/// Returns a uniformly distributed number in [0, bound). Precondition: bound > 0.
std::uint64_t random_below(std::uint64_t bound);

/// Reseeds the calling thread's generator with `seed`, or from the operating system if `seed` is nullopt.
void seed_thread_random(std::optional<std::uint64_t> seed);

/// Returns a random ID of 32 lower-case hexadecimal digits.
std::string random_id();

/// Returns an ID that sorts by creation time: 12 hexadecimal digits of Unix time in milliseconds, then 20 random
/// digits.
std::string time_ordered_id();

}  // namespace skerry
