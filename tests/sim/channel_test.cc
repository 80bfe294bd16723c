// SPDX-License-Identifier: Apache-2.0
//
// Channels and select under seeded scheduling: the history of each random program must be linearizable under Go's
// rules. The tasks are spread over workers whose steps interleave.
#include <gtest/gtest.h>

#include "tests/support/long_form.h"

#include "skerry/async/testing/channel_history.h"
#include "skerry/sim/seeds.h"
#include "skerry/sim/simulation.h"

namespace skerry {
namespace {

TEST(ChannelSimulation, random_program_histories_are_linearizable) {
  sim::for_each_seed(skerry::testing::seeds_out_of(20'000), [](std::uint64_t seed) {
    sim::Simulation simulation({.seed = seed, .workers = 3});
    async_test::RandomProgram program(seed);
    const Result<> outcome = simulation.run([&] { return program.run(); });
    EXPECT_TRUE(outcome) << outcome.error().to_string();
    EXPECT_TRUE(program.is_allowed()) << "no order for what happened";
  });
}

}  // namespace
}  // namespace skerry
