// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/literal_secrets.h"

#include <gtest/gtest.h>

namespace skerry::platform::deploy {
namespace {

TEST(LiteralSecrets, are_known_by_their_name_unless_they_are_references) {
  for (const char* name : {"API_KEY", "DB_PASSWORD", "client_secret", "bearer_token", "sasl.password", "hmac_key"}) {
    EXPECT_TRUE(is_literal_secret(name, "abc")) << name;
    for (const char* value : {"${KEY}", "Bearer ${KEY}", "${file:key}", "file:key", "/run/key", "", "none"})
      EXPECT_FALSE(is_literal_secret(name, value)) << name << value;
  }
  for (const char* name : {"key", "SESSION_TIMEOUT", "token_url", "PASSWORD_FILE", "auth"})
    EXPECT_FALSE(is_literal_secret(name, "ordinary")) << name;
}

TEST(LiteralSecrets, are_found_inside_urls_and_lists_of_options) {
  for (const char* value : {"postgres://shop:abc@db", "redis://:abc@cache", "postgres://db?password=abc",
                            "postgres://shop:abc@${HOST}", "authorization=Bearer%20abc"})
    EXPECT_TRUE(is_literal_secret("url", value)) << value;
  for (const char* value : {"postgres://shop:${PASSWORD}@db", "postgres://shop@db:5432", "sasl.password=${PASSWORD}",
                            "http://host:80/@me", "postgres://${USER:-me}@db"})
    EXPECT_FALSE(is_literal_secret("url", value)) << value;
  EXPECT_TRUE(is_literal_secret("SKERRY_ETCD_USER", "root:abc"));
  EXPECT_FALSE(is_literal_secret("SKERRY_ETCD_USER", "root:${PASSWORD}"));
}

}  // namespace
}  // namespace skerry::platform::deploy
