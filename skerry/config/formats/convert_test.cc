// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/formats/convert.h"

#include <gtest/gtest.h>

namespace skerry::config::internal {
namespace {

// The served form, or the error's message.
std::string served(Format format, std::string text, std::string_view schema = "{}") {
  const Result<Document> document = normalize({.format = format, .text = std::move(text)});
  if (!document) return document.error().message();
  std::vector<boost::json::value> schemas;
  schemas.push_back(*parse_schema(schema));
  const Result<std::string> value = served_form(*document, SchemaSet(schemas));
  return value ? *value : value.error().message();
}

TEST(Formats, all_give_the_same_json_however_they_are_saved) {
  const std::string json = R"({"a":{"b":[1,true]},"c":"é"})";
  for (const auto& [format, text] :
       std::map<Format, std::string>{{Format::kJson, json},
                                     {Format::kYaml, "a:\n  b: [1, true]\nc: é"},
                                     {Format::kToml, "c = 'é'\n[a]\nb = [1, true]"},
                                     {Format::kProperties, "a.b[0]=1\na.b[1]=True\nc=é"}}) {
    std::string windows = "\xef\xbb\xbf";
    for (const char c : text) windows += c == '\n' ? "\r\n" : std::string(1, c);
    EXPECT_EQ(served(format, text), json);
    EXPECT_EQ(served(format, windows), json);
  }
  EXPECT_EQ(served(Format::kProperties, std::string("\xff\xfe"
                                                    "a\0=\0"
                                                    "1\0",
                                                    8)),
            R"({"a":1})");
  EXPECT_EQ(served(Format::kText, "a\r\nb"), "a\r\nb");
}

TEST(Formats, the_schema_decides_open_types) {
  const std::string_view schema = R"({"properties":{"zip":{"type":"string"},"ports":{"type":"array"}}})";
  EXPECT_EQ(served(Format::kYaml, "zip: 01234\nv: 1.10\nx: 0x10", schema), R"({"zip":"01234","v":1.10,"x":16})");
  EXPECT_EQ(served(Format::kProperties, "zip=12345\nports=80, 443\nid=007", schema),
            R"({"zip":"12345","ports":[80,443],"id":"007"})");
}

TEST(Formats, properties_follow_java) {
  EXPECT_EQ(served(Format::kProperties,
                   "# c\\\n! c\n a : x \nb y\\ \nc\\=d=1\\\n   2\ne\nf=\\u00e9\\ud83d\\ude00\\t\\\\\n"
                   "g[x.y]=u=v\\"),
            R"({"a":"x","b":"y ","c=d":12,"e":"","f":"é😀\t\\","g":{"x.y":"u=v"}})");
}

TEST(Formats, toml_dates_are_strings) {
  EXPECT_EQ(served(Format::kToml, "a = 1979-05-27T07:32:00Z\nb = 0.5\n[[c]]\nd = 1_000"),
            R"({"a":"1979-05-27T07:32:00Z","b":0.5,"c":[{"d":1000}]})");
}

TEST(Formats, errors_name_the_line) {
  for (const char* text : {"a=1\na=2", "a=1\na.b=2", "a.b=1\na=2", "a=1\nb[1]=2", "a=1\nb=c:\\users", "a=1\n=2",
                           "a=1\n[section]", "a=1\nb..c=1", "a=1\nb\xc2\xa0=1"}) {
    EXPECT_TRUE(served(Format::kProperties, text).starts_with("line 2: ")) << text;
  }
  for (const char* text : {"a = 1\na = 2", "a = 1\nb = nan", "a = 1\n[[", "a = 1\nb = 'x"}) {
    EXPECT_TRUE(served(Format::kToml, text).starts_with("line 2, column")) << text;
  }
}

TEST(Formats, toml_does_not_take_a_letter_outside_ascii_for_white_space) {
  EXPECT_TRUE(served(Format::kToml, "a = 1\ncaf\u00e9 = 2").starts_with("line 2, column 4"));
  EXPECT_TRUE(served(Format::kToml, "a = 1\n\u0416 = 2").starts_with("line 2, column 1"));
  EXPECT_EQ(served(Format::kToml, "a = \"\"\"\\\n  \u00e9t\u00e9\"\"\""), "{\"a\":\"\u00e9t\u00e9\"}");
}

TEST(Formats, limits_hold) {
  std::string dotted = "a";
  for (int i = 0; i < 100'000; ++i) dotted += ".a";
  EXPECT_EQ(served(Format::kToml, dotted + "=1"), "line 1 has more than 1000 dots; split it");
  EXPECT_TRUE(served(Format::kProperties, dotted + "=1").starts_with("line 1: "));
  EXPECT_TRUE(served(Format::kText, std::string(kMaxDocumentBytes + 1, 'a')).contains("longer than"));
  EXPECT_TRUE(served(Format::kProperties, "a=caf\xe9").contains("UTF-8"));
}

}  // namespace
}  // namespace skerry::config::internal
