// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/auth/secret.h"

#include <gtest/gtest.h>

#include <string>

namespace skerry::platform::etcd {
namespace {

TEST(Secret, equal_when_all_bytes_match) {
  const std::string_view secret("to\0ken", 6);
  EXPECT_TRUE(is_same_secret(secret, secret));
  EXPECT_TRUE(is_same_secret("", ""));
  EXPECT_FALSE(is_same_secret(secret, "to"));
  EXPECT_FALSE(is_same_secret("", secret));
  for (std::size_t i = 0; i < secret.size(); ++i) {
    for (int bit = 0; bit < 8; ++bit) {
      std::string other(secret);
      other[i] = static_cast<char>(other[i] ^ (1 << bit));
      EXPECT_FALSE(is_same_secret(secret, other)) << "byte " << i << ", bit " << bit;
    }
  }
}

}  // namespace
}  // namespace skerry::platform::etcd
