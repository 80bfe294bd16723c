// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/platform_line.h"

#include <gtest/gtest.h>

namespace skerry::platform::data_move {
namespace {

TEST(PlatformLine, names_only_the_parts_that_have_moved) {
  EXPECT_EQ(platform_line({.kafka = "a:1,b:2", .etcd = "http://e:3"}),
            R"(platform: {kafka: "a:1,b:2", etcd: "http://e:3"})");
}

TEST(PlatformLine, shows_no_password) {
  for (const auto& [url, shown] : std::vector<std::pair<std::string, std::string>>{
           {"postgres://u:s?e:c@db/shop", "postgres://u:${DATABASE_PASSWORD}@db/shop"},
           {"postgres://u@db:1/shop?sslmode=require", "postgres://u@db:1/shop?sslmode=require"},
           {"mysql://db?Password=s", "mysql://db?Password=${DATABASE_PASSWORD}"},
           {"postgresql:///shop?password=s&sslpassword=t",
            "postgresql:///shop?password=${DATABASE_PASSWORD}&sslpassword=${DATABASE_SSLPASSWORD}"}}) {
    EXPECT_EQ(platform_line({.database = url}), "platform: {database: \"" + shown + "\"}");
  }
}

}  // namespace
}  // namespace skerry::platform::data_move
