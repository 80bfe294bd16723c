// SPDX-License-Identifier: Apache-2.0
#include "examples/greeter/greeter.h"

#include <gtest/gtest.h>

#include "greeter.skerry.h"

#include "skerry/testing/test_service.h"

using skerry::testing::TestService;

TEST(Greeter, answers_by_grpc_and_by_rest) {
  TestService service("greeter", set_up_greeter, {.arguments = {"--greeting", "Ahoy"}});
  tutorial::GreetRequest request;
  EXPECT_EQ(service.call(&tutorial::GreeterService::Greet, request).error().code(), skerry::Code::kInvalidArgument);
  request.set_name("Ada");
  EXPECT_EQ(service.call(&tutorial::GreeterService::Greet, request).value().text(), "Ahoy, Ada!");
  EXPECT_EQ(service.get("/greetings/Ada").body.bytes(), R"({"text":"Ahoy, Ada!"})");
}
