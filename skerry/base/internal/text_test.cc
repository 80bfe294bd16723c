// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/text.h"

#include <gtest/gtest.h>

namespace skerry {
namespace {

TEST(Text, only_ascii_letters_change_their_case) {
  EXPECT_EQ(lower_case("@AZ[`az{0É"), "@az[`az{0É");
  EXPECT_EQ(upper_case("@AZ[`az{0€"), "@AZ[`AZ{0€");
}

TEST(Text, a_comparison_ignores_the_case_of_both_sides_and_nothing_else) {
  EXPECT_TRUE(equals_ignoring_case("Keep-alive", "keep-Alive"));
  EXPECT_TRUE(equals_ignoring_case("", ""));
  EXPECT_FALSE(equals_ignoring_case("keep", "keeps"));
  EXPECT_FALSE(equals_ignoring_case("a[", "a{"));
  EXPECT_FALSE(equals_ignoring_case("É", "é"));
}

TEST(Text, trim_removes_spaces_and_tabs_but_no_line_ends) {
  EXPECT_EQ(trim(" \t a b\t "), "a b");
  EXPECT_EQ(trim(" \na\r "), "\na\r");
  EXPECT_EQ(trim(" \t"), "");
  EXPECT_EQ(trim({}), "");
}

TEST(Text, trim_removes_only_the_given_characters) {
  EXPECT_EQ(trim("\r\n a\t\n", "\r\n"), " a\t");
  EXPECT_EQ(trim_start("//a//", "/"), "a//");
  EXPECT_EQ(trim_end("//a//", "/"), "//a");
  EXPECT_EQ(trim_start("//", "/"), "");
  EXPECT_EQ(trim_end("//", "/"), "");
}

TEST(Text, a_prefix_ends_between_characters) {
  std::size_t max_bytes = 0;
  for (const char* expected : {"", "a", "a", "aé", "aé", "aé", "aé", "aé𝄞", "aé𝄞"}) {
    EXPECT_EQ(utf8_prefix("aé𝄞", max_bytes++), expected);
  }
  EXPECT_EQ(utf8_prefix("\x80\x80\x80", 2), "");
  EXPECT_EQ(utf8_prefix("\x80\x80", 2), "\x80\x80");
}

TEST(Text, take_until_consumes_one_item_and_its_separator) {
  std::string_view list = "a,,bc";
  for (const char* item : {"a", "", "bc", ""}) EXPECT_EQ(take_until(list, ','), item);
  EXPECT_EQ(list, "");
}

}  // namespace
}  // namespace skerry
