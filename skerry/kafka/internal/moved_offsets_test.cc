// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/internal/moved_offsets.h"

#include <gtest/gtest.h>

#include <set>

namespace skerry::kafka::internal {
namespace {

TEST(MovedPartition, keeps_all_offsets_if_only_retention_has_removed_records) {
  MovedPartition partition(5, 8);
  for (const std::int64_t offset : {5, 6, 7}) partition.add(offset);
  EXPECT_FALSE(partition.has_gaps());
  for (std::int64_t offset = -1; offset < 10; ++offset) {
    EXPECT_EQ(partition.record(offset), offset);
    EXPECT_EQ(partition.position(offset), offset);
  }
}

TEST(MovedPartition, keeps_the_records_apart_and_in_order_for_every_pattern_of_gaps) {
  constexpr std::int64_t kFirst = 2;
  constexpr std::int64_t kEnd = 9;
  for (unsigned pattern = 0; pattern < 1U << (kEnd - kFirst); ++pattern) {
    const auto is_kept = [pattern](std::int64_t offset) { return (pattern >> (offset - kFirst) & 1U) != 0; };
    MovedPartition partition(kFirst, kEnd);
    for (std::int64_t offset = kFirst; offset < kEnd; ++offset) {
      if (is_kept(offset)) partition.add(offset);
    }
    std::set<std::int64_t> names{partition.record(0), partition.record(1)};
    std::int64_t next = partition.start();
    for (std::int64_t offset = kFirst; offset < kEnd; ++offset) {
      ASSERT_EQ(partition.has(offset), is_kept(offset)) << pattern;
      ASSERT_EQ(partition.position(offset), next) << pattern;
      if (is_kept(offset)) {
        ASSERT_EQ(partition.record(offset), next++) << pattern;
      } else {
        ASSERT_LT(partition.record(offset), partition.start()) << pattern;
      }
      names.insert(partition.record(offset));
    }
    ASSERT_EQ(next, kEnd);
    ASSERT_EQ(names, (std::set<std::int64_t>{0, 1, 2, 3, 4, 5, 6, 7, 8})) << pattern;
  }
}

}  // namespace
}  // namespace skerry::kafka::internal
