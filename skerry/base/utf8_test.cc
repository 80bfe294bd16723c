// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/utf8.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <utility>

namespace skerry {
namespace {

std::string valid_utf8(std::string_view text) {
  std::string out;
  append_valid_utf8(out, text);
  return out;
}

std::string json_string(std::string_view text) {
  std::string out;
  append_json_string(out, text);
  return out;
}

constexpr const char* kFffd = "\xEF\xBF\xBD";

TEST(Utf8, keeps_well_formed_text) {
  const std::string text = "a\xC3\xA4\xE2\x82\xAC\xF0\x9F\x98\x80";
  EXPECT_EQ(valid_utf8(text), text);
  EXPECT_TRUE(is_utf8(text));
  EXPECT_TRUE(is_utf8(""));
  EXPECT_FALSE(is_utf8(text + "\xFF"));
}

TEST(Utf8, replaces_overlong_forms_surrogates_and_out_of_range_code_points) {
  EXPECT_EQ(valid_utf8("\xC0\xAF"), std::string(kFffd) + kFffd);
  EXPECT_EQ(valid_utf8("\xE0\x80\xAF"), std::string(kFffd) + kFffd + kFffd);
  EXPECT_EQ(valid_utf8("\xED\xA0\x80"), std::string(kFffd) + kFffd + kFffd);
  EXPECT_EQ(valid_utf8("\xF4\x90\x80\x80"), std::string(kFffd) + kFffd + kFffd + kFffd);
  EXPECT_EQ(valid_utf8("\xF5"), kFffd);
}

TEST(Utf8, replaces_truncated_sequence) {
  EXPECT_EQ(valid_utf8("a\xE2\x82"), std::string("a") + kFffd + kFffd);
  EXPECT_EQ(valid_utf8("\xE2\x28\xA1"), std::string(kFffd) + "(" + kFffd);
}

TEST(JsonString, escapes_special_characters) {
  EXPECT_EQ(json_string("a\"b\\c\n\r\t\x01\x1f/"), R"("a\"b\\c\n\r\t\u0001\u001f/")");
  EXPECT_EQ(json_string(std::string_view("\0", 1)), R"("\u0000")");
  EXPECT_EQ(json_string(""), R"("")");
}

TEST(JsonString, escapes_at_every_offset) {
  const std::string plain = "abcdefghijklmnopqrstuvwxyz ~!#[]";
  EXPECT_EQ(json_string(plain), '"' + plain + '"');
  for (std::size_t at = 0; at < plain.size(); ++at) {
    for (const auto& [character, escaped] : {std::pair{'"', "\\\""}, {'\\', "\\\\"}, {'\x1f', "\\u001f"}}) {
      std::string text = plain;
      text[at] = character;
      EXPECT_EQ(json_string(text), '"' + plain.substr(0, at) + escaped + plain.substr(at + 1) + '"');
    }
  }
}

TEST(JsonString, keeps_utf8_and_repairs_the_rest) {
  EXPECT_EQ(json_string("\xC3\xA4\xFFx"), "\"\xC3\xA4" + std::string(kFffd) + "x\"");
  std::string kept;
  append_json_string(kept, "\xC3\xA4\xFFx", BrokenUtf8::kKeep);
  EXPECT_EQ(kept, "\"\xC3\xA4\xFFx\"");
}

}  // namespace
}  // namespace skerry
