#include "service.h"

#include <gtest/gtest.h>

#include "api.skerry.h"
#include "skerry/testing/test_service.h"

TEST(Service, greets_by_name) {
  skerry::testing::TestService service("my-grpc", set_up);
  my_grpc_api::GreetRequest request;
  request.set_name("Ada");
  const auto response = service.call(&my_grpc_api::MyGrpcService::Greet, request);
  ASSERT_TRUE(response) << response.error().to_string();
  EXPECT_EQ(response->text(), "Hello, Ada!");
}
