// SPDX-License-Identifier: Apache-2.0
#include "platform/release/traffic_shift.h"

#include <gtest/gtest.h>

namespace skerry::platform::release {
namespace {

TEST(TrafficShift, the_weights_give_the_share_with_any_numbers_of_instances) {
  for (const std::uint32_t percent : {1U, 10U, 50U, 99U}) {
    for (const std::size_t old_instances : {1U, 3U, 40U}) {
      const std::size_t new_instances = (old_instances * percent + 99) / 100;
      const auto [of_old, of_new] = weights_for(percent, old_instances, new_instances);
      const auto to_new = static_cast<double>(of_new * new_instances);
      EXPECT_NEAR(100 * to_new / (to_new + static_cast<double>(of_old * old_instances)), percent, 0.1);
    }
  }
}

TEST(TrafficShift, no_weight_is_zero) { EXPECT_EQ(weights_for(0, 2, 0), std::pair(discovery::kMaxWeight, 1U)); }

}  // namespace
}  // namespace skerry::platform::release
