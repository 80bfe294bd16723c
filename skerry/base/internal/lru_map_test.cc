// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/lru_map.h"

#include <gtest/gtest.h>

#include <memory>

namespace skerry {
namespace {

class LruMapTest : public ::testing::Test {
 protected:
  LruMapTest() {
    for (int value = 0; const char* key : {"a", "b", "c", "d"}) map_.insert(key, std::make_unique<int>(++value));
  }
  std::string order() const {
    std::string keys;
    for (const auto& entry : map_) keys += entry.key;
    return keys;
  }

  LruMap<std::string, std::unique_ptr<int>> map_;
};

TEST_F(LruMapTest, touching_changes_the_order_and_finding_does_not) {
  EXPECT_EQ(*std::as_const(map_).find("a")->value, 1);
  EXPECT_EQ(*map_.find("b")->value, 2);
  EXPECT_EQ(map_.find("e"), map_.end());
  EXPECT_EQ(order(), "abcd");
  map_.touch(map_.find("b"));
  EXPECT_EQ(order(), "acdb");
}

TEST_F(LruMapTest, an_erased_key_is_gone_and_can_return) {
  map_.erase(map_.begin());
  map_.erase("c");
  map_.erase("unknown");
  EXPECT_FALSE(map_.contains("a"));
  EXPECT_FALSE(map_.contains("c"));
  map_.insert("a", nullptr);
  EXPECT_EQ(map_.find("a")->value, nullptr);
  EXPECT_EQ(order(), "bda");
}

TEST_F(LruMapTest, erases_the_entries_that_match_or_all) {
  map_.erase_if([](const std::string& key, const auto& value) { return key == "a" || *value > 2; });
  EXPECT_EQ(order(), "b");
  EXPECT_FALSE(map_.contains("d"));
  map_.clear();
  EXPECT_TRUE(map_.empty());
  EXPECT_FALSE(map_.contains("b"));
}

TEST_F(LruMapTest, entries_stay_in_place_while_the_map_grows) {
  const auto first = map_.begin();
  for (int i = 0; i < 1000; ++i) map_.insert(std::to_string(i), nullptr);
  EXPECT_EQ(map_.size(), 1004U);
  EXPECT_EQ(map_.find("a"), first);
}

TEST(LruMap, compares_keys_with_the_given_functions) {
  using LastDigit = decltype([](unsigned key) -> std::size_t { return key % 10; });
  using SameLastDigit = decltype([](unsigned a, unsigned b) { return a % 10 == b % 10; });
  LruMap<unsigned, int, LastDigit, SameLastDigit> map;
  map.insert(12, 0);
  EXPECT_TRUE(map.contains(42));
  EXPECT_FALSE(map.contains(13));
}

}  // namespace
}  // namespace skerry
