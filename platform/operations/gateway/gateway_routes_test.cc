// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/gateway/gateway_routes.h"

#include <gtest/gtest.h>

namespace skerry::platform {
namespace {

TEST(GatewayProblems, reports_each_route_with_an_open_breaker_once) {
  const Problems found = gateway_problems({{"circuit_breaker", "/api@10.0.0.1:80", "open", "5 of 5 failed", "on"},
                                           {"circuit_breaker", "/api@10.0.0.2:80", "half_open", "", "on"},
                                           {"circuit_breaker", "/off@10.0.0.1:80", "open", "", "off"},
                                           {"circuit_breaker", "/well@10.0.0.1:80", "closed", "", "on"},
                                           {"rate_limit", "/api@address", "rejecting", "", "on"}});
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].title, "The circuit breaker of /api is open");
  EXPECT_EQ(found[0].cause, "5 of 5 failed");
  EXPECT_EQ(found[0].link, "#/gateway/mechanisms?kind=circuit_breaker");
}

}  // namespace
}  // namespace skerry::platform
