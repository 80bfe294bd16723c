// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/auth/password.h"

#include <gtest/gtest.h>

namespace skerry::platform::etcd {
namespace {

TEST(EtcdPassword, matches_only_its_own_hash) {
  const auto hash = hash_password("secret", kMinBcryptCost);
  ASSERT_TRUE(hash) << hash.error().to_string();
  EXPECT_TRUE(hash->starts_with("$2b$04$")) << *hash;
  EXPECT_TRUE(is_password_of(*hash, "secret"));
  EXPECT_FALSE(is_password_of(*hash, "Secret"));
  EXPECT_FALSE(is_password_of(*hash, ""));
}

TEST(EtcdPassword, uses_a_fresh_salt_each_time) {
  EXPECT_NE(hash_password("secret", kMinBcryptCost).value(), hash_password("secret", kMinBcryptCost).value());
}

// From the test vectors of bcrypt's reference implementation; etcd's library writes this form.
TEST(EtcdPassword, hashes_of_other_implementations_are_understood) {
  EXPECT_TRUE(is_password_of("$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW", "U*U"));
}

TEST(EtcdPassword, invalid_hash_never_matches) {
  EXPECT_FALSE(is_password_of("", ""));
  EXPECT_FALSE(is_password_of("secret", "secret"));
  EXPECT_FALSE(is_password_of("*0", "secret"));
}

TEST(EtcdPassword, rejects_passwords_bcrypt_would_truncate) {
  const std::string longest(kMaxPasswordBytes, 'x');
  const std::string hash = hash_password(longest, kMinBcryptCost).value();
  EXPECT_TRUE(is_password_of(hash, longest));
  EXPECT_FALSE(is_password_of(hash, longest + "x"));
  EXPECT_EQ(hash_password(longest + "x", kMinBcryptCost).error().code(), Code::kInvalidArgument);
  EXPECT_EQ(hash_password(std::string("a\0b", 3), kMinBcryptCost).error().code(), Code::kInvalidArgument);
  EXPECT_FALSE(is_password_of(hash_password("a", kMinBcryptCost).value(), std::string("a\0b", 3)));
}

}  // namespace
}  // namespace skerry::platform::etcd
