// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/api/range_pieces.h"

#include <gtest/gtest.h>

#include <string>

#include "platform/etcd/testing/proto_text.h"

namespace skerry::platform::etcd {
namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;

class RangePiecesTest : public ::testing::Test {
 protected:
  RangePiecesTest() {
    MvccStore::Write write(store_);
    for (int i = 0; i < 10; ++i) write.put(fmt::format("k{}", i), std::string(kFullRangePieceBytes / 4, 'v'), kNoLease);
    write.finish();
  }

  std::vector<RangeResponse> pieces_of(const std::string& text) {
    const auto request = from_text<RangeRequest>(text);
    LeaseTable leases;
    RangePieces pieces(request, *KvExecutor(store_, leases).find(request));
    std::vector<RangeResponse> all;
    while (auto piece = pieces.next()) all.push_back(*std::move(piece));
    return all;
  }

  MvccStore store_;
};

TEST_F(RangePiecesTest, combine_into_the_full_response) {
  for (const std::string text :
       {"key: 'k' range_end: 'l'", "key: 'k' range_end: 'l' limit: 7", "key: 'k3'",
        "key: 'k' range_end: 'l' keys_only: true", "key: 'absent'", "key: 'k' range_end: 'l' count_only: true"}) {
    const auto request = from_text<RangeRequest>(text);
    LeaseTable leases;
    RangeResponse merged;
    for (const RangeResponse& piece : pieces_of(text)) merged.MergeFrom(piece);
    EXPECT_EQ(to_text(merged), to_text(to_response(request, *KvExecutor(store_, leases).find(request)))) << text;
  }
}

TEST_F(RangePiecesTest, are_bounded_and_only_the_last_has_the_header) {
  const std::vector<RangeResponse> pieces = pieces_of("key: 'k' range_end: 'l'");
  ASSERT_EQ(pieces.size(), 3U);
  for (const RangeResponse& piece : pieces) {
    EXPECT_LE(piece.kvs_size(), 4);
    EXPECT_EQ(piece.has_header(), &piece == &pieces.back());
  }
}

TEST_F(RangePiecesTest, rejects_other_sort_orders_and_filters) {
  const auto check = [](const char* text) { return RangePieces::check(from_text<RangeRequest>(text)).has_value(); };
  EXPECT_TRUE(check("key: 'k' sort_order: ASCEND"));
  EXPECT_FALSE(check("key: 'k' sort_order: DESCEND"));
  EXPECT_FALSE(check("key: 'k' sort_order: ASCEND sort_target: VALUE"));
  EXPECT_FALSE(check("key: 'k' min_mod_revision: 2"));
}

}  // namespace
}  // namespace skerry::platform::etcd
