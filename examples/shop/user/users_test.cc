// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/user/users.h"

#include <fstream>

#include "examples/shop/testing/shop.h"

#include "skerry/grpc/local.h"
#include "skerry/grpc/server.h"
#include "skerry/http/routes.h"

namespace shop {
namespace {

using skerry::Task;
namespace http = skerry::http;

class UsersTest : public ShopTest {
 protected:
  Task<std::shared_ptr<Users>> open_users() {
    auto store = co_await open_sqlite_store<UserStore>(folder() / "user.db", data("users.jsonl"));
    co_return std::make_shared<Users>(store);
  }
  static UserRequest user_request(std::string user_id) {
    UserRequest request;
    request.set_user_id(std::move(user_id));
    return request;
  }
};

TEST_F(UsersTest, a_user_is_found_by_grpc) {
  run([this]() -> Task<> {
    std::shared_ptr<UserService> client = skerry::grpc::local_client<UserService>(co_await open_users());
    const UserResponse user = co_await client->GetUser(user_request("u2"));
    EXPECT_EQ(user.user_id(), "u2");
    EXPECT_EQ(user.name(), "Linh Mahlangu");
    EXPECT_EQ(user.age(), 49);
  });
}

TEST_F(UsersTest, a_user_is_found_by_http) {
  run([this]() -> Task<> {
    skerry::grpc::Server server;
    server.serve<UserService>(co_await open_users());
    http::Routes routes;
    server.add_routes(routes);
    http::Response response = co_await routes.handle(http_request("GET", "/api/users/u1"));
    EXPECT_EQ(response.status, 200);
    EXPECT_EQ(response.headers.get("content-type"), "application/json");
    const std::string body = co_await body_of(std::move(response));
    EXPECT_EQ(body, R"({"name":"Svetlana Malik","age":40,"user_id":"u1"})");
    response = co_await routes.handle(http_request("GET", "/api/users/nobody"));
    EXPECT_EQ(response.status, 404);
  });
}

TEST_F(UsersTest, an_unknown_user_is_not_found) {
  run([this]() -> Task<> {
    auto users = co_await open_users();
    const std::string failure = co_await failure_of(users->GetUser(user_request("u99999")));
    EXPECT_EQ(failure, "NOT_FOUND: user u99999 not found");
  });
}

TEST_F(UsersTest, an_empty_id_is_an_invalid_argument) {
  run([this]() -> Task<> {
    auto users = co_await open_users();
    const std::string failure = co_await failure_of(users->GetUser(user_request("")));
    EXPECT_EQ(failure, "INVALID_ARGUMENT: user_id: expected an id");
  });
}

TEST_F(UsersTest, data_file_changes_do_not_affect_seeded_database) {
  run([this]() -> Task<> {
    co_await open_users();
    const auto other = folder() / "other.jsonl";
    std::ofstream(other) << R"({"user_id":"x1","name":"Xenia","age":30})" << "\n";
    const auto store = co_await open_sqlite_store<UserStore>(folder() / "user.db", other);
    const std::optional<User> late = co_await store->find("x1");
    EXPECT_FALSE(late);
    const std::optional<User> early = co_await store->find("u1");
    EXPECT_TRUE(early);
  });
}

TEST_F(UsersTest, invalid_data_line_is_reported_and_nothing_is_seeded) {
  run([this]() -> Task<> {
    const auto wrong = folder() / "wrong.jsonl";
    std::ofstream(wrong) << R"({"user_id":"x1","name":"Xenia","age":30})" << "\n" << R"({"user_id":"x2"})" << "\n";
    const std::string failure = co_await failure_of(open_sqlite_store<UserStore>(folder() / "user.db", wrong));
    EXPECT_NE(failure.find("wrong.jsonl:2: name"), std::string::npos) << failure;
    auto users = co_await open_users();
    const UserResponse user = co_await users->GetUser(user_request("u1"));
    EXPECT_EQ(user.name(), "Svetlana Malik");
  });
}

}  // namespace
}  // namespace shop
