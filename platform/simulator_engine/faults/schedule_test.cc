// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/faults/schedule.h"

#include <gtest/gtest.h>

#include "platform/simulator_engine/faults/shrink.h"

namespace skerry::platform::simulator {
namespace {

TEST(Schedule, refuses_what_could_not_be_played) {
  for (const char* text :
       {"", "x", "1,crash", "1,crash:a:time:1:-1", "1,duplicate:a:time:1:1", "1,users:-1",
        "1,crash:a:time:99999999999999:1", "1,cut:a:time:1:1", "1,crash/b:a:time:1:1", "1,hold:a:commit/t:1:1"})
    EXPECT_FALSE(parse_schedule(text)) << text;
}

TEST(Shrink, keeps_the_faults_that_are_needed_together_even_if_that_takes_another_seed) {
  const Schedule all = parse_schedule("1,pause:a:time:1:1,crash:a:time:2:1,reset:a:time:3:1,crash:b:time:4:1").value();
  const Failing smallest = shrink_faults({all}, [](const std::vector<Schedule>& candidates) -> std::optional<Failing> {
    for (const Schedule& one : candidates) {
      if (one.seed == 3 && std::ranges::count(one.faults, FaultKind::kCrash, &Fault::kind) == 2) return Failing{one};
    }
    return std::nullopt;
  });
  EXPECT_EQ(to_string(smallest.schedule), "3,crash:a:time:2:1,crash:b:time:4:1");
}

}  // namespace
}  // namespace skerry::platform::simulator
