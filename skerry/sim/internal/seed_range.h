// SPDX-License-Identifier: Apache-2.0
//
// Selects the seeds that for_each_seed runs, and prints the current seed if the process crashes.
#pragma once

#include <cstdint>

namespace skerry::sim {

struct SeedRange {
  std::uint64_t first;
  std::uint64_t end;
};

/// 1 to `count` (a twentieth of them under a sanitizer), but for what the environment says: SKERRY_SEED names one,
/// SKERRY_SEED_FACTOR multiplies their number.
SeedRange seeds_to_run(std::uint64_t count);

/// While it lives, a signal that ends the process (SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGTERM) first writes the seed to
/// standard error. One at a time in a process.
class SeedNotice {
 public:
  explicit SeedNotice(std::uint64_t seed);
  ~SeedNotice();
  SeedNotice(const SeedNotice&) = delete;
  SeedNotice& operator=(const SeedNotice&) = delete;
};

}  // namespace skerry::sim
