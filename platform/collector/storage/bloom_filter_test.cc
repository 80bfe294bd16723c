// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/storage/bloom_filter.h"

#include <gtest/gtest.h>

#include <array>
#include <vector>

namespace skerry::platform::collector {
namespace {

TEST(BloomFilter, sets_the_bits_that_stored_log_blocks_have) {
  constexpr std::uint64_t kHash = 0x9e3779b97f4a7c15;
  const std::string filter = make_bloom_filter(std::array{kHash}, 1);
  ASSERT_EQ(filter.size(), 64U);
  std::vector<int> bits;
  for (int bit = 0; bit < 512; ++bit) {
    if ((filter[bit / 8] >> bit % 8 & 1) != 0) bits.push_back(bit);
  }
  EXPECT_EQ(bits, (std::vector{59, 179, 254, 375, 496}));
  EXPECT_TRUE(bloom_filter_admits(filter, kHash));
  EXPECT_FALSE(bloom_filter_admits(filter, ~kHash));
  EXPECT_TRUE(bloom_filter_admits("", ~kHash));
}

}  // namespace

}  // namespace skerry::platform::collector
