// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/json_writer.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <string>
#include <utility>

namespace skerry {
namespace {

TEST(JsonWriter, inserts_commas) {
  JsonWriter json;
  json.begin_object().key("a{").begin_array().end_array().key("b").begin_array().value("[").value(":").value(true);
  json.begin_object().end_object().value(1.5).null().end_array().key("c").value(-3).end_object();
  EXPECT_EQ(std::move(json).text(), R"({"a{":[],"b":["[",":",true,{},1.5,null],"c":-3})");
}

// Plain text is copied in words of several sizes, and the buffer grows on the way.
TEST(JsonWriter, escapes_a_byte_at_any_place_of_a_text_of_any_length) {
  JsonWriter json;
  json.begin_object();
  std::string expected = "{";
  for (std::size_t size = 1; size < 20; ++size) {
    for (std::size_t place = 0; place < size; ++place) {
      for (const char byte : {'a', '"', '\\', '\x1f', '\x7f', '\xff'}) {
        std::string text(size, 'x');
        text[place] = byte;
        json.key(text).value(text);
        append_json_string(expected, text, BrokenUtf8::kRepair);
        append_json_string(expected += ':', text, BrokenUtf8::kRepair);
        ASSERT_EQ(json.size(), expected.size());
        expected += ',';
      }
    }
  }
  json.key("").value("").end_object();
  EXPECT_EQ(std::move(json).text(), expected + R"("":""})");
}

TEST(JsonWriter, writes_numeric_limits) {
  JsonWriter json;
  json.begin_array().value(std::numeric_limits<std::int64_t>::min()).value(std::numeric_limits<std::uint64_t>::max());
  json.value(std::int8_t{-1}).value(0.1).value(1e300).end_array();
  EXPECT_EQ(std::move(json).text(), "[-9223372036854775808,18446744073709551615,-1,0.1,1e+300]");
}

}  // namespace
}  // namespace skerry
