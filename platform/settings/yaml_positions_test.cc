// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/yaml_positions.h"

#include <gtest/gtest.h>

#include <utility>

namespace skerry::platform {
namespace {

std::pair<int, int> position_of(std::string_view yaml, const std::string& path) {
  const LocatedMessage located = locate_messages(yaml, {path + ": wrong"}).at(0);
  return {located.line, located.column};
}

TEST(YamlPositions, finds_the_deepest_part_of_a_path_that_is_written) {
  const char* yaml = "a:\n  - x\n  - {b: 1, b.c: 2}\n";
  EXPECT_EQ(position_of(yaml, "a[1].b"), std::pair(3, 6));
  EXPECT_EQ(position_of(yaml, "a[1].b.c"), std::pair(3, 12));
  EXPECT_EQ(position_of(yaml, "a[1].missing"), std::pair(3, 5));
  EXPECT_EQ(position_of(yaml, "a[2]"), std::pair(1, 1));
  EXPECT_EQ(position_of("z: 1\na:\n  -\nb: 1", "a[0].name"), std::pair(2, 1));
  EXPECT_EQ(position_of("", "a"), std::pair(1, 1));
}

TEST(YamlPositions, follows_aliases_and_merge_keys) {
  const char* yaml = "x: &x {a: 1, b: 2}\ny: {<<: [*x], b: 3}\nz: *x";
  EXPECT_EQ(position_of(yaml, "y.a"), std::pair(1, 8));
  EXPECT_EQ(position_of(yaml, "y.b"), std::pair(2, 15));
  EXPECT_EQ(position_of(yaml, "z.b"), std::pair(1, 14));
}

TEST(YamlPositions, counts_characters_as_an_editor_does) {
  EXPECT_EQ(position_of("\uFEFF{a: \u4E2D\u6587, b: 1}", "b"), std::pair(1, 9));
  EXPECT_EQ(position_of("a: 1\r\nb:\r  c: 1\r\n", "b.c"), std::pair(3, 3));
}

}  // namespace
}  // namespace skerry::platform
