// SPDX-License-Identifier: Apache-2.0
//
// Checks the histories of random channel and select programs on two workers. tests/sim/channel_test.cc does the same
// with seeded scheduling.
#include "skerry/async/testing/channel_history.h"

#include <gtest/gtest.h>

#include <array>
#include <deque>

#include "skerry/async/scope.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using async_test::AllowedOrder;
using async_test::End;
using async_test::History;
using async_test::Operation;
using async_test::RandomProgram;
using async_test::Recorded;

#if defined(SKERRY_SANITIZED)
constexpr std::uint64_t kHistorySeeds = 640;
#else
constexpr std::uint64_t kHistorySeeds = 10'000;
#endif
// Many programs run concurrently, so that a waking worker has plenty of work.
constexpr std::uint64_t kProgramsAtOnce = 32;

Recorded recorded(std::array<int, Operation::kCases> channels, End end, int begun, int ended) {
  Recorded event{Operation()};
  event.channels = channels;
  event.values = {7, 8};
  event.end = end;
  event.begun = begun;
  event.ended = ended;
  return event;
}

TEST(ChannelHistory, rejects_non_linearizable_history) {
  constexpr int kNil = Operation::kNil;
  const auto send = [](int begun, int ended) {
    return recorded({0, kNil, kNil, kNil}, {End::Kind::kChosen, 0}, begun, ended);
  };
  const auto receive = [](std::optional<int> value, int begun, int ended) {
    return recorded({kNil, kNil, 0, kNil}, {End::Kind::kChosen, 2, value}, begun, ended);
  };
  const auto allowed = [](const History& history, std::size_t capacity) {
    return AllowedOrder(history, {capacity}).exists();
  };
  EXPECT_TRUE(allowed({{send(1, 4)}, {receive(7, 2, 3)}}, 0));
  EXPECT_TRUE(allowed({{send(1, 2)}, {receive(7, 3, 4)}}, 1));
  EXPECT_FALSE(allowed({{send(1, 2)}, {receive(7, 3, 4)}}, 0)) << "the send ended before anybody received";
  EXPECT_FALSE(allowed({{send(3, 4)}, {receive(7, 1, 2)}}, 1)) << "received before it was sent";
  EXPECT_FALSE(allowed({{send(1, 4)}, {receive(7, 2, 3), receive(7, 5, 6)}}, 1)) << "received twice";
  EXPECT_FALSE(allowed({{send(1, 4)}, {receive(9, 2, 3)}}, 1)) << "never sent";
  EXPECT_FALSE(allowed({{receive(std::nullopt, 2, 3)}}, 1)) << "never closed";
  const Recorded takes_default = recorded({kNil, kNil, 0, kNil}, {End::Kind::kChosen, Operation::kExtraCase}, 3, 4);
  EXPECT_FALSE(allowed({{send(1, 2)}, {takes_default}}, 1)) << "a value was there";
}

TEST(ChannelHistory, random_programs_on_two_workers_are_linearizable) {
  for (std::uint64_t first = 1; first <= kHistorySeeds; first += kProgramsAtOnce) {
    std::deque<RandomProgram> programs;
    for (std::uint64_t seed = first; seed < first + kProgramsAtOnce; ++seed) programs.emplace_back(seed);
    Result<> result = async_test::run_on(2, [&]() -> Task<> {
      co_await with_scope([&](Scope& scope) -> Task<> {
        for (RandomProgram& program : programs) scope.go([&program]() { return program.run(); });
        co_return;
      });
    });
    ASSERT_TRUE(result) << result.error().to_string();
    for (std::uint64_t i = 0; i < kProgramsAtOnce; ++i) {
      ASSERT_TRUE(programs[i].is_allowed()) << "no order for what happened with seed " << first + i;
    }
  }
}

}  // namespace
}  // namespace skerry
