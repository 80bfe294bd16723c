#include "service.h"

#include <gtest/gtest.h>

#include "skerry/testing/test_service.h"

TEST(Service, greets_by_name) {
  skerry::testing::TestService service("my-http", set_up);
  const skerry::http::Response response = service.get("/hello/Ada");
  EXPECT_EQ(response.status, 200);
  EXPECT_EQ(response.body.bytes(), R"({"text":"Hello, Ada!"})");
}
