// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/text_table.h"

#include <gtest/gtest.h>

namespace skerry::cmd {
namespace {

TEST(TextTable, gives_each_column_the_width_of_its_widest_cell) {
  TextTable table({"TOPIC", "N"});
  EXPECT_TRUE(table.empty());
  table.add({"shop.orders", "3"});
  table.add({"über", "12"});
  EXPECT_FALSE(table.empty());
  EXPECT_EQ(table.text(),
            "TOPIC        N\n"
            "shop.orders  3\n"
            "über         12\n");
}

TEST(TextTable, sanitizes_control_characters) {
  TextTable table({"ERROR"});
  table.add({"a\x1b[31mred\nline\xff"});
  EXPECT_EQ(table.text(), "ERROR\na?[31mred?line\xef\xbf\xbd\n");
}

TEST(TextTable, truncates_cells_at_character_boundary) {
  TextTable table({"ERROR"});
  std::string long_text;
  for (std::size_t i = 0; i <= kMaxCellCharacters; ++i) long_text += "ü";
  table.add({long_text});
  EXPECT_EQ(table.text(), "ERROR\n" + long_text.substr(0, 2 * (kMaxCellCharacters - 3)) + "...\n");
  TextTable fitting({"ERROR"});
  fitting.add({long_text.substr(2)});
  EXPECT_EQ(fitting.text(), "ERROR\n" + long_text.substr(2) + "\n");
}

}  // namespace
}  // namespace skerry::cmd
