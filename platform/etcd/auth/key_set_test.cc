// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/auth/key_set.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <vector>

namespace skerry::platform::etcd {
namespace {

const std::string kNoEnd(1, '\0');

TEST(KeySet, empty_set_covers_nothing) {
  const KeySet keys;
  EXPECT_FALSE(keys.covers(KeyRange::from_request("a", "")));
  EXPECT_FALSE(keys.covers(KeyRange::all()));
}

TEST(KeySet, single_key_covers_only_itself) {
  KeySet keys;
  keys.add(KeyRange::from_request("a", ""));
  EXPECT_TRUE(keys.covers(KeyRange::from_request("a", "")));
  EXPECT_FALSE(keys.covers(KeyRange::from_request("b", "")));
  EXPECT_FALSE(keys.covers(KeyRange::from_request(std::string("a\0", 2), "")));
  EXPECT_FALSE(keys.covers(KeyRange::from_request("a", "b")));
}

TEST(KeySet, adjacent_ranges_cover_their_union) {
  KeySet keys;
  keys.add(KeyRange::from_request("a", "c"));
  keys.add(KeyRange::from_request("e", "g"));
  EXPECT_FALSE(keys.covers(KeyRange::from_request("b", "f")));
  keys.add(KeyRange::from_request("c", "e"));
  EXPECT_EQ(keys.size(), 1u);
  EXPECT_TRUE(keys.covers(KeyRange::from_request("a", "g")));
  EXPECT_FALSE(keys.covers(KeyRange::from_request("a", "h")));
}

TEST(KeySet, only_unbounded_range_covers_unbounded_range) {
  KeySet keys;
  keys.add(KeyRange::from_request("m", kNoEnd));
  EXPECT_TRUE(keys.covers(KeyRange::from_request("m", kNoEnd)));
  EXPECT_TRUE(keys.covers(KeyRange::from_request("zz", "")));
  EXPECT_FALSE(keys.covers(KeyRange::from_request("a", kNoEnd)));
  keys.add(KeyRange::from_request("a", "n"));
  EXPECT_TRUE(keys.covers(KeyRange::from_request("a", kNoEnd)));
  EXPECT_FALSE(keys.covers(KeyRange::all()));
  keys.add(KeyRange::all());
  EXPECT_TRUE(keys.covers(KeyRange::all()));
}

// All one- and two-letter keys over "abcd": enough for every arrangement of ranges.
std::vector<std::string> small_keys() {
  std::vector<std::string> keys;
  for (const char first : std::string("abcd")) {
    keys.emplace_back(1, first);
    for (const char second : std::string("abcd")) keys.push_back({first, second});
  }
  return keys;
}

TEST(KeySet, matches_brute_force) {
  const std::vector<std::string> keys = small_keys();
  for (std::uint32_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const auto any_key = [&] { return keys[random() % keys.size()]; };
    const auto any_range = [&] {
      const std::uint32_t kind = random() % 8;
      return KeyRange::from_request(any_key(), kind == 0 ? kNoEnd : kind < 4 ? "" : any_key());
    };
    KeySet set;
    std::vector<KeyRange> added;
    for (int i = 0; i < 6; ++i) {
      added.push_back(any_range());
      set.add(added.back());
      const auto is_in = [&](const std::string& key) {
        return std::ranges::any_of(added, [&](const KeyRange& range) { return range.contains(key); });
      };
      for (const std::string& key : keys) EXPECT_EQ(set.covers(KeyRange::from_request(key, "")), is_in(key)) << key;
      const KeyRange wanted = any_range();
      if (set.covers(wanted)) {
        for (const std::string& key : keys) EXPECT_TRUE(!wanted.contains(key) || is_in(key)) << key;
      }
    }
  }
}

}  // namespace
}  // namespace skerry::platform::etcd
