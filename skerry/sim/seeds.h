// SPDX-License-Identifier: Apache-2.0
//
// for_each_seed runs a GoogleTest test body with many seeds. It stops at the first failing seed and prints it, even if
// the process aborts.
//
//   TEST(Pool, handles_each_request_once) {
//     sim::for_each_seed(1000, [](std::uint64_t seed) {
//       sim::Simulation simulation({.seed = seed});
//       EXPECT_TRUE(simulation.run(send_requests));
//     });
//   }
//
// `SKERRY_SEED=17` runs only that seed; `./dev sim 17` does so for all simulations. `SKERRY_SEED_FACTOR=20` runs twenty
// times as many seeds, as `./dev sim` does.
#pragma once

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <cstdint>

#include "skerry/sim/internal/seed_range.h"

namespace skerry::sim {

template <class Test>
void for_each_seed(std::uint64_t count, Test test) {
  const SeedRange seeds = seeds_to_run(count);
  for (std::uint64_t seed = seeds.first; seed < seeds.end && !::testing::Test::HasFailure(); ++seed) {
    const SeedNotice notice(seed);
    SCOPED_TRACE(fmt::format("to reproduce: SKERRY_SEED={}, or ./dev sim {}", seed, seed));
    test(seed);
  }
}

}  // namespace skerry::sim
