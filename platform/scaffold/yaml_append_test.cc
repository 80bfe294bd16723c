// SPDX-License-Identifier: Apache-2.0
#include "platform/scaffold/yaml_append.h"

#include <gtest/gtest.h>

namespace skerry::platform::scaffold {
namespace {

std::string appended(std::string_view text, const std::vector<std::string>& path = {"a"}) {
  const Result<std::string> edited = append_to_yaml(text, {.path = path, .fields = {"x: 1", "y: 2"}});
  return edited ? *edited : "refused: " + edited.error().message();
}

TEST(YamlAppend, follows_the_indentation_of_a_block_list) {
  EXPECT_EQ(appended("a:\n- b\nc: d\n"), "a:\n- b\n- x: 1\n  y: 2\nc: d\n");
  EXPECT_EQ(appended("a:\n    -   b: c\n"), "a:\n    -   b: c\n    -   x: 1\n        y: 2\n");
  EXPECT_EQ(appended("---\n'a':\n-\n  b: c\n...\n"), "---\n'a':\n-\n  b: c\n- x: 1\n  y: 2\n...\n");
}

TEST(YamlAppend, leaves_comments_with_what_they_describe) {
  EXPECT_EQ(appended("a: # 1\n  - b # 2\n# 3\n  - c: d\n    # 4\n\n# 5\ne: f\n"),
            "a: # 1\n  - b # 2\n# 3\n  - c: d\n    # 4\n  - x: 1\n    y: 2\n\n# 5\ne: f\n");
}

TEST(YamlAppend, keeps_the_byte_order_mark_and_the_line_endings) {
  EXPECT_EQ(appended("\uFEFF# 服务\r\na:\r\n- b\r\n"), "\uFEFF# 服务\r\na:\r\n- b\r\n- x: 1\r\n  y: 2\r\n");
  EXPECT_EQ(appended("a:\n- b"), "a:\n- b\n- x: 1\n  y: 2");
}

TEST(YamlAppend, is_not_misled_by_text_that_looks_like_the_list) {
  EXPECT_EQ(appended("t: |\n  a:\n  - b\na:\n- |\n  - c\n"), "t: |\n  a:\n  - b\na:\n- |\n  - c\n- x: 1\n  y: 2\n");
  EXPECT_EQ(appended(R"(a: ["\"]", 'b'']', it's] # ])"), R"(a: ["\"]", 'b'']', it's, {x: 1, y: 2}] # ])");
}

TEST(YamlAppend, continues_flow_style) {
  EXPECT_EQ(appended("{a: []}"), "{a: [{x: 1, y: 2}]}");
  EXPECT_EQ(appended("a: [\n    {b: c} # d\n]\n"), "a: [\n    {b: c}, # d\n    {x: 1, y: 2}\n]\n");
  EXPECT_EQ(appended("a: [\n  b,\n]\n"), "a: [\n  b,\n  {x: 1, y: 2},\n]\n");
  EXPECT_EQ(appended("{c: d}", {"a", "b"}), "{c: d, a: {b: [{x: 1, y: 2}]}}");
}

TEST(YamlAppend, creates_what_is_missing_or_empty) {
  for (const char* text : {"a: # c\n", "a: [] # c\n", "a: ~ # c\n"}) {
    EXPECT_EQ(appended(text), "a: # c\n  - x: 1\n    y: 2\n");
  }
  EXPECT_EQ(appended("# c"), "# c\na:\n  - x: 1\n    y: 2\n");
  EXPECT_EQ(appended("a:\n  c: d\ne: f\n", {"a", "b"}), "a:\n  c: d\n  b:\n    - x: 1\n      y: 2\ne: f\n");
}

TEST(YamlAppend, refuses_an_edit_that_would_change_anything_else) {
  for (const char* text : {"b: &l [c]\na: *l\n", "a: &l [c]\nb: *l\n", "<<: {a: [b]}\n", "a:\n- |+\n  b\n\n", "a: b\n",
                           "- a\n", "a: [\n", "a: []\n---\nb: c\n", "a:\r- b\r"}) {
    EXPECT_TRUE(appended(text).starts_with("refused: ")) << text;
  }
}

}  // namespace
}  // namespace skerry::platform::scaffold
