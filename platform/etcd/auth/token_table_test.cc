// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/auth/token_table.h"

#include <gtest/gtest.h>

namespace skerry::platform::etcd {
namespace {

using namespace std::chrono_literals;

constexpr TokenTable::Time kStart{1h};

TEST(TokenTable, token_identifies_user_until_idle_timeout) {
  TokenTable tokens(10s);
  tokens.add("t", "alice", kStart);
  ASSERT_NE(tokens.find("t", kStart + 9s), nullptr);
  EXPECT_EQ(*tokens.find("t", kStart + 18s), "alice");
  EXPECT_EQ(tokens.find("t", kStart + 28s), nullptr);
  EXPECT_EQ(tokens.size(), 0u);
  EXPECT_EQ(tokens.find("other", kStart), nullptr);
}

TEST(TokenTable, drops_the_tokens_of_one_user) {
  TokenTable tokens;
  tokens.add("1", "alice", kStart);
  tokens.add("2", "bob", kStart);
  tokens.add("3", "alice", kStart);
  tokens.drop_user("alice");
  EXPECT_EQ(tokens.find("1", kStart), nullptr);
  EXPECT_EQ(tokens.find("3", kStart), nullptr);
  ASSERT_NE(tokens.find("2", kStart), nullptr);
  tokens.clear();
  EXPECT_EQ(tokens.find("2", kStart), nullptr);
}

TEST(TokenTable, evicts_least_recently_used_when_full) {
  TokenTable tokens(10s, 2);
  tokens.add("1", "alice", kStart);
  tokens.add("2", "alice", kStart);
  ASSERT_NE(tokens.find("1", kStart + 1s), nullptr);
  tokens.add("3", "alice", kStart + 1s);
  EXPECT_EQ(tokens.find("2", kStart + 1s), nullptr);
  EXPECT_NE(tokens.find("1", kStart + 1s), nullptr);
  EXPECT_NE(tokens.find("3", kStart + 1s), nullptr);
}

TEST(TokenTable, adding_tokens_purges_old_ones) {
  TokenTable tokens(10s);
  for (int i = 0; i < 5; ++i) tokens.add(std::to_string(i), "alice", kStart);
  tokens.add("new", "alice", kStart + 10s);
  EXPECT_EQ(tokens.size(), 1u);
}

}  // namespace
}  // namespace skerry::platform::etcd
