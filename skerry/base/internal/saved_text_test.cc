// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/saved_text.h"

#include <gtest/gtest.h>

#include <map>
#include <vector>

#include "skerry/base/json.h"

namespace skerry {
namespace {

using namespace std::string_view_literals;

TEST(SavedText, decodes_every_unicode_encoding_and_line_ending) {
  EXPECT_EQ(decode_saved_text("\uFEFFx\r\ny\rz\n\n"), "x\ny\nz\n\n");
  EXPECT_EQ(decode_saved_text("\xFF\xFEx\0\xE9\0\xAC\x20\x3D\xD8\x00\xDE"sv), "x\u00E9\u20AC\U0001F600");
  for (const auto bytes : {"\xFE\xFF\0x\0y"sv, "\0\0\xFE\xFF\0\0\0x\0\0\0y"sv, "\xFF\xFE\0\0x\0\0\0y\0\0\0"sv}) {
    EXPECT_EQ(decode_saved_text(bytes), "xy");
  }
  EXPECT_EQ(decode_saved_text(""), "");
}

TEST(SavedText, rejects_malformed_utf16) {
  for (const auto bytes : {"\xFF\xFEx"sv, "\xFF\xFE\x3D\xD8"sv, "\xFF\xFE\x3D\xD8x\0"sv, "\xFF\xFE\x01\xDE"sv}) {
    EXPECT_FALSE(decode_saved_text(bytes));
  }
}

TEST(SavedText, guesses_no_encoding_from_zero_bytes) {
  for (const auto bytes : {"x\0y\0"sv, "\0x\0y"sv, "x\0\0\0"sv, "xy\0z"sv}) {
    const Result<std::string> text = decode_saved_text(bytes);
    EXPECT_TRUE(!text && text.error().message().ends_with("save it as UTF-8"));
  }
}

TEST(SavedText, json_may_begin_with_a_byte_order_mark) {
  EXPECT_EQ(parse_json<std::vector<int>>("\uFEFF[7]"), std::vector<int>{7});
}

TEST(SavedText, json_errors_name_causes_that_are_hard_to_see) {
  const std::map<std::string_view, std::string_view> causes{
      {"[1,\u00A02]", "no-break space"}, {"[\u201Cx\u201D]", "smart quote"}, {"[1, ]", "trailing comma"},
      {"[1] // x", "comments"},          {"['x']", "double quotes"},         {"\xFF\xFE[", "UTF-16"},
      {"[\"\xE9\"]", "not UTF-8"},       {"\x1F\x8B\x08", "compressed"}};
  for (const auto& [text, cause] : causes) {
    const auto parsed = parse_json<std::vector<int>>(text);
    ASSERT_FALSE(parsed) << cause;
    EXPECT_TRUE(parsed.error().message().contains(cause)) << parsed.error().message();
  }
}

}  // namespace
}  // namespace skerry
