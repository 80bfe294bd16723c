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

TEST(LiteralSecrets, are_known_by_the_short_names_of_variables_and_by_their_form) {
  for (const char* name : {"DB_PASS", "MYSQL_PWD", "STRIPE_KEY", "HASH_SALT", "SENTRY_DSN", "CHAT_WEBHOOK_URL",
                           "MAX_API_KEY", "min_io_secret", "PARTITION_KEY"})
    EXPECT_TRUE(is_literal_secret(name, "abc")) << name;
  for (const char* name : {"BYPASS", "partition_key", "KEY_PREFIX", "max_calls_per_key"})
    EXPECT_FALSE(is_literal_secret(name, "abc")) << name;
  for (const std::string start : {"AKIA", "ghp_", "xoxb-", "sk_live_", "eyJa.eyJb.", "-----BEGIN EC PRIVATE KEY-----"})
    EXPECT_TRUE(is_literal_secret("BANK", start + std::string(20, 'A'))) << start;
}

TEST(LiteralSecrets, have_the_same_names_in_variables_keys_and_urls) {
  for (const std::string name : {"PAY_KEY", "pay_key", "pay-key", "payKey", "db_pass", "sentry_dsn", "salt"}) {
    EXPECT_TRUE(is_literal_secret(name, "abc")) << name;
    EXPECT_TRUE(is_literal_secret("url", "https://pay/v1?page=1&" + name + "=abc")) << name;
  }
  EXPECT_TRUE(is_literal_secret("url", "https://pay/v1?key=abc"));
  for (const char* name : {"monkey", "max_keys", "compass"}) EXPECT_FALSE(is_literal_secret(name, "5")) << name;
  for (const char* url : {"https://pay/v1?key=${KEY}", "mysql://db?ssl-key=/run/key", "https://pay/v1?page=1"})
    EXPECT_FALSE(is_literal_secret("url", url)) << url;
}

}  // namespace
}  // namespace skerry::platform::deploy
