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

/// Returns seeds 1 to `count` (a twentieth as many under a sanitizer), unless the environment overrides it: SKERRY_SEED
/// selects one seed, SKERRY_SEED_FACTOR multiplies the count.
SeedRange seeds_to_run(std::uint64_t count);

/// While this object exists, a fatal signal (SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGTERM) first writes the seed to
/// stderr. Only one instance may exist at a time.
class SeedNotice {
 public:
  explicit SeedNotice(std::uint64_t seed);
  ~SeedNotice();
  SeedNotice(const SeedNotice&) = delete;
  SeedNotice& operator=(const SeedNotice&) = delete;
};

}  // namespace skerry::sim
