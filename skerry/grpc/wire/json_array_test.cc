// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/wire/json_array.h"

#include <gtest/gtest.h>

namespace skerry::grpc {
namespace {

using Elements = std::vector<std::string>;

constexpr std::size_t kElementLimit = 20;

// Feeds the text in chunks of `step` characters; returns the elements, or nullopt if it is rejected.
std::optional<Elements> cut(std::string_view text, std::size_t step) {
  JsonArrayReader reader(kElementLimit);
  Elements all;
  for (std::size_t at = 0; at < text.size(); at += step) {
    const Result<Elements> elements = reader.feed(text.substr(at, step));
    if (!elements) return std::nullopt;
    all.insert(all.end(), elements->begin(), elements->end());
  }
  if (!reader.finish()) return std::nullopt;
  return all;
}

TEST(GrpcJsonArray, splits_elements_for_any_chunking) {
  const std::string_view text = R"( [{"a":[1,2]} , "],\"[" ,{"b":{}},3] )";
  for (std::size_t step = 1; step <= text.size(); ++step) {
    EXPECT_EQ(cut(text, step), (Elements{R"({"a":[1,2]} )", R"("],\"[" )", R"({"b":{}})", "3"})) << step;
  }
  EXPECT_EQ(cut("[ ]", 1), Elements());
}

TEST(GrpcJsonArray, yields_element_before_next_begins) {
  JsonArrayReader reader(kElementLimit);
  EXPECT_EQ(reader.feed("[{},"), Elements{"{}"});
  EXPECT_EQ(reader.feed("{"), Elements());
}

TEST(GrpcJsonArray, rejects_malformed_unclosed_or_oversized_input) {
  for (const auto* text : {"", "{}", "[", "[{}", "[{}] x", "[\"]", "[123456789012345678901]"}) {
    EXPECT_EQ(cut(text, 1), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace skerry::grpc
