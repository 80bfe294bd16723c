// SPDX-License-Identifier: Apache-2.0
#include "examples/search/embed/tokenizer.h"

#include <gtest/gtest.h>

#include <sstream>

namespace search {
namespace {

using Ids = std::vector<std::int64_t>;

TEST(Tokenizer, splits_into_the_longest_pieces_without_case_and_accents) {
  const Tokenizer tokenizer(std::istringstream("[UNK]\r\n[CLS]\r\n[SEP]\ncafe\nca\n##s\n!\n\u8336"));
  EXPECT_EQ(tokenizer.encode(" CAF\u00c9S!\u8336\u8336\u00a0c\xff"
                             "a",
                             99),
            (Ids{1, 3, 5, 6, 7, 7, 4, 2}));
  EXPECT_EQ(tokenizer.encode("cafex ca" + std::string(99, 's'), 99), (Ids{1, 0, 0, 2}));
  EXPECT_EQ(tokenizer.encode("ca ca ca", 4), (Ids{1, 4, 4, 2}));
  EXPECT_THROW(Tokenizer(std::istringstream("<html>")), std::runtime_error);
}

}  // namespace
}  // namespace search
