// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/range.h"

#include <gtest/gtest.h>

namespace skerry::http {
namespace {

using Ranges = std::vector<ByteRange>;

TEST(Range, clamps_single_range_to_size) {
  EXPECT_EQ(parse_ranges("bytes=0-99", 1000), (Ranges{{0, 100}}));
  EXPECT_EQ(parse_ranges("Bytes=990-", 1000), (Ranges{{990, 10}}));
  EXPECT_EQ(parse_ranges("bytes=990-99999999999999999999999", 1000), (Ranges{{990, 10}}));
  EXPECT_EQ(parse_ranges("bytes=-10", 1000), (Ranges{{990, 10}}));
  EXPECT_EQ(parse_ranges("bytes=-2000", 1000), (Ranges{{0, 1000}}));
}

TEST(Range, several_ranges_stay_in_their_order) {
  EXPECT_EQ(parse_ranges("bytes=500-599, ,0-0,-1", 1000), (Ranges{{500, 100}, {0, 1}, {999, 1}}));
  EXPECT_EQ(parse_ranges("bytes=0-0,5000-", 1000), (Ranges{{0, 1}})) << "what is not there is left out";
}

TEST(Range, drops_ranges_past_end) {
  for (const char* value : {"bytes=1000-", "bytes=-0", "bytes=99999999999999999999-", "bytes=1000-,2000-3000"}) {
    EXPECT_EQ(parse_ranges(value, 1000), Ranges{}) << value;
  }
}

TEST(Range, ignores_malformed_or_excessive_ranges) {
  for (const char* value : {"", "bytes", "bytes=", "bytes=a-b", "bytes=1", "bytes=5-4", "bytes=--5", "bytes=1-2-3",
                            "bytes=+1-2", "items=0-5", "bytes 0-5", "bytes=0-5;6-7", "bytes=0-999,0-999",
                            "bytes=0-1,0-1,0-1,0-1,0-1,0-1,0-1,0-1,0-1,0-1,0-1,0-1,0-1,0-1,0-1,0-1,0-1"}) {
    EXPECT_EQ(parse_ranges(value, 1000), std::nullopt) << value;
  }
  EXPECT_EQ(parse_ranges("bytes=0-", 0), std::nullopt) << "all of nothing is answered as if nobody had asked";
}

TEST(Range, content_range_includes_total_size) {
  EXPECT_EQ(content_range(ByteRange{10, 5}, 100), "bytes 10-14/100");
  EXPECT_EQ(content_range(std::nullopt, 100), "bytes */100");
}

}  // namespace
}  // namespace skerry::http
