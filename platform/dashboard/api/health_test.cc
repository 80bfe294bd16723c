// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/api/health.h"

#include <gtest/gtest.h>

namespace skerry::platform::dashboard {
namespace {

TEST(Health, follows_ready_endpoint_status) {
  EXPECT_EQ(read_health(200, "anything"), (Health{.state = "ready", .detail = std::nullopt}));
  EXPECT_EQ(read_health(503, ""), (Health{.state = "not_ready", .detail = std::nullopt}));
}

TEST(Health, is_unknown_without_ready_endpoint) {
  for (const int status : {404, 405, 301, 500}) EXPECT_EQ(read_health(status, ""), Health()) << status;
}

TEST(Health, exposes_only_the_error_message) {
  EXPECT_EQ(read_health(503, R"({"error":{"code":"UNAVAILABLE","message":"filling the database"}})").detail,
            "filling the database");
  for (const char* body : {"<h1>secret</h1>", R"({"error":"secret"})", R"({"error":{"message":7}})", "[1]", "{"}) {
    EXPECT_EQ(read_health(503, body).detail, std::nullopt) << body;
  }
}

TEST(Health, truncates_long_reason_at_character_boundary) {
  const auto detail_of = [](const std::string& message) {
    return *read_health(503, R"({"error":{"message":")" + message + R"("}})").detail;
  };
  EXPECT_EQ(detail_of(std::string(5000, 'x')), std::string(kMaxHealthDetailBytes, 'x'));
  EXPECT_EQ(detail_of(std::string(kMaxHealthDetailBytes, 'x')), std::string(kMaxHealthDetailBytes, 'x'));
  // The two-byte character straddles the limit.
  EXPECT_EQ(detail_of(std::string(kMaxHealthDetailBytes - 1, 'x') + "\xc3\xa9"),
            std::string(kMaxHealthDetailBytes - 1, 'x'));
}

}  // namespace
}  // namespace skerry::platform::dashboard
