// SPDX-License-Identifier: Apache-2.0
//
// Channels and select in every order that a seed gives: the histories of random programs, each of which must have an
// order of operations that Go's rules allow. The tasks are spread over workers whose steps overtake each other.
#include <gtest/gtest.h>

#include "skerry/async/testing/channel_history.h"
#include "skerry/sim/seeds.h"
#include "skerry/sim/simulation.h"

namespace skerry {
namespace {

TEST(ChannelSimulation, histories_of_random_programs_have_an_order_that_the_rules_allow) {
  sim::for_each_seed(20'000, [](std::uint64_t seed) {
    sim::Simulation simulation({.seed = seed, .workers = 3});
    async_test::RandomProgram program(seed);
    const Result<> outcome = simulation.run([&] { return program.run(); });
    EXPECT_TRUE(outcome) << outcome.error().to_string();
    EXPECT_TRUE(program.is_allowed()) << "no order for what happened";
  });
}

}  // namespace
}  // namespace skerry
