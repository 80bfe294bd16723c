// SPDX-License-Identifier: Apache-2.0
#include "examples/conduit/users/users.h"

#include <gtest/gtest.h>

#include "skerry/base/ids.h"
#include "skerry/testing/test_service.h"

namespace conduit {
namespace {

using skerry::testing::TestHeaders;
using skerry::testing::TestService;

struct ConduitUsers : ::testing::Test {
  http::Response sign_up(const std::string& name, const std::string& email) {
    return service.post("/api/users", to_json(UserBody<NewUser>{{{email, "first password"}, name}}));
  }
  int log_in(const std::string& email, const std::string& password) {
    return service.post("/api/users/login", to_json(UserBody<Login>{{email, password}})).status;
  }
  static User user_of(const http::Response& response) {
    return parse_json<UserBody<User>>(response.body.bytes()).value().value;
  }

  TestService service{"users", set_up_users, {.environment = {{"CONDUIT_SECRET", random_id()}}}};
  const std::string token = "Token " + user_of(sign_up("one", "one@example.com")).token;
  const TestHeaders caller{{"authorization", token}};
};

TEST_F(ConduitUsers, only_the_current_password_signs_in) {
  EXPECT_EQ(service.put("/api/user", R"({"user":{"password":"second password"}})", caller).status, 200);
  EXPECT_EQ(log_in("one@example.com", "second password"), 200);
  EXPECT_EQ(log_in("one@example.com", "first password"), 401);
  EXPECT_EQ(log_in("two@example.com", "second password"), 401);
}

TEST_F(ConduitUsers, names_and_addresses_are_unique) {
  EXPECT_EQ(sign_up("one", "two@example.com").status, 409);
  EXPECT_EQ(sign_up("two", "ONE@example.com").status, 409);
}

TEST_F(ConduitUsers, reports_every_invalid_field) {
  const http::Response refused = sign_up("a/b", "nowhere");
  EXPECT_EQ(refused.status, 422);
  EXPECT_TRUE(refused.body.bytes().contains(R"("user.email":[)"));
  EXPECT_TRUE(refused.body.bytes().contains(R"("user.username":[)"));
}

TEST_F(ConduitUsers, null_clears_a_field_and_a_missing_one_stays) {
  EXPECT_EQ(user_of(service.put("/api/user", R"({"user":{"bio":"sails","image":"a.png"}})", caller)).image, "a.png");
  const User user = user_of(service.put("/api/user", R"({"user":{"image":null}})", caller));
  EXPECT_EQ(user.bio, "sails");
  EXPECT_EQ(user.image, std::nullopt);
}

TEST_F(ConduitUsers, a_token_expires) {
  EXPECT_EQ(service.get("/api/user", caller).status, 200);
  service.advance_clock(std::chrono::hours(2));
  EXPECT_EQ(service.get("/api/user", caller).status, 401);
}

TEST(Conduit, does_not_start_without_a_secret) { EXPECT_THROW(TestService("users", set_up_users), std::runtime_error); }

}  // namespace
}  // namespace conduit
