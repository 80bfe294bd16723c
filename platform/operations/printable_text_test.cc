// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/printable_text.h"

#include <gtest/gtest.h>

namespace skerry::platform {
namespace {

TEST(TimeText, is_rfc_3339_with_milliseconds) {
  using std::chrono::milliseconds;
  EXPECT_EQ(time_text(std::chrono::sys_time<milliseconds>(milliseconds(1'700'000'000'123))),
            "2023-11-14T22:13:20.123Z");
  EXPECT_EQ(time_text({}), "1970-01-01T00:00:00.000Z");
}

TEST(EscapedBytes, outputs_printable_ascii_and_omitted_count) {
  EXPECT_EQ(escaped_bytes(std::string_view("\n\x03o17\\\t\xc3\xbc\0", 10)), "\\n\\x03o17\\\\\\t\\xc3\\xbc\\x00");
  EXPECT_EQ(escaped_bytes(std::string(kMaxEscapedBytes + 5, 'a')),
            std::string(kMaxEscapedBytes, 'a') + "... and 5 more bytes");
}

TEST(PlainText, is_utf8_without_control_characters) {
  EXPECT_TRUE(is_plain_text("über\t{\n}\r\n"));
  EXPECT_TRUE(is_plain_text(""));
  EXPECT_FALSE(is_plain_text("\x0a\x03o17"));
  EXPECT_FALSE(is_plain_text("\xff"));
}

}  // namespace
}  // namespace skerry::platform
