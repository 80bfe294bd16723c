// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/varint.h"

#include <gtest/gtest.h>

namespace skerry {
namespace {

TEST(Varint, has_the_bytes_of_protobuf) {
  std::string bytes;
  for (const unsigned number : {1U, 127U, 128U, 300U}) put_varint(bytes, number);
  EXPECT_EQ(bytes, "\x01\x7f\x80\x01\xac\x02");
}

TEST(Varint, numbers_of_every_width_are_read_back) {
  for (unsigned shift = 0; shift < 64; ++shift) {
    std::string bytes;
    put_varint(bytes, UINT64_MAX >> shift);
    put_varint(bytes, 0);
    std::string_view rest = bytes;
    EXPECT_EQ(take_varint(rest), UINT64_MAX >> shift);
    EXPECT_EQ(take_varint(rest), 0U);
    EXPECT_EQ(rest, "");
  }
}

TEST(Varint, one_that_is_cut_short_or_too_long_is_refused) {
  for (std::string_view bytes : {"", "\x80", "\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x01"}) {
    EXPECT_EQ(take_varint(bytes), std::nullopt);
  }
}

}  // namespace
}  // namespace skerry
