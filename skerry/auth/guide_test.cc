// SPDX-License-Identifier: Apache-2.0
//
// The samples of docs/build/auth.md.
#include <gtest/gtest.h>

#include "skerry/async/leak_check.h"
#include "skerry/auth/caller.h"
#include "skerry/auth/guard.h"
#include "skerry/auth/jwt_authenticator.h"
#include "skerry/auth/password.h"
#include "skerry/grpc/server.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/testing/http.h"

namespace skerry {
namespace {

class AuthGuide : public ::testing::Test {
 protected:
  auth::Guard make_guard() const {
    auth::JwtOptions options{.rules = {.issuer = "https://id.example", .audience = "shop"}};
    options.keys = {key};  // Without this line, the issuer's keys are discovered.
    auth::Guard guard(std::make_shared<auth::JwtAuthenticator>(options), {.scopes = {"orders:read"}});
    return guard;
  }
  std::string bearer(const std::string& scope) const {
    const auth::Identity user{.subject = "user-1", .scopes = {scope}};
    Result<std::string> token = auth::sign_jwt(key, user, {.issuer = "https://id.example", .audience = "shop"});
    return "Bearer " + *token;
  }

  const auth::Key key = *auth::Key::generate();
};

TEST_F(AuthGuide, requires_a_login_on_one_route) {
  const auth::JwtOptions options{.rules = {.issuer = "https://id.example", .audience = "shop"}, .keys = {key}};
  http::Routes routes;
  const auth::Guard guard(std::make_shared<auth::JwtAuthenticator>(options));
  routes.use(guard.identify());
  routes.get("/me", [](auth::Caller user) -> Task<http::Response> { co_return http::text(user.subject()); });
  routes.get("/news", []() -> Task<http::Response> { co_return http::text("for everyone"); });
  using testing::send_request;
  EXPECT_EQ(send_request(routes, "GET", "/me", {{"authorization", bearer("any")}}).body.bytes(), "user-1");
  EXPECT_EQ(send_request(routes, "GET", "/me").status, 401);
  EXPECT_EQ(send_request(routes, "GET", "/news").status, 200);
}

TEST_F(AuthGuide, guards_http_routes) {
  const auth::Guard guard = make_guard();
  http::Routes routes;
  routes.use(guard.middleware());
  routes.get("/me", [guard](http::Request request) -> Task<http::Response> {
    const auth::IdentityPtr caller = co_await guard.check(request);
    co_return http::text(caller->subject);
  });
  using testing::send_request;
  EXPECT_EQ(send_request(routes, "GET", "/me", {{"authorization", bearer("orders:read")}}).body.bytes(), "user-1");
  EXPECT_EQ(send_request(routes, "GET", "/me", {{"authorization", bearer("other")}}).status, 403);
  const http::Response anonymous = send_request(routes, "GET", "/me", {{"x-skerry-auth-subject", "user-1"}});
  EXPECT_EQ(anonymous.status, 401);
  EXPECT_EQ(testing::header(anonymous, "www-authenticate"), "Bearer");
}

TEST_F(AuthGuide, guards_grpc_methods_except_public_ones) {
  EXPECT_TRUE(run_without_leaks([this]() -> Task<> {
    grpc::Server server;
    server.serve<testing::EchoService>(std::make_shared<testing::EchoImplementation>());
    server.add_interceptor(make_guard().interceptor({"/skerry.testing.EchoService/Look"}));
    const auto client = server.local_client<testing::EchoService>();
    co_await client->Look({});
    co_await grpc::with_metadata({{"authorization", bearer("orders:read")}}, client->Echo({}));
    auto refused = co_await client->Echo({}).result();
    EXPECT_TRUE(!refused && refused.error().code() == Code::kUnauthenticated);
    refused = co_await grpc::with_metadata({{"authorization", bearer("other")}}, client->Echo({})).result();
    EXPECT_TRUE(!refused && refused.error().code() == Code::kPermissionDenied);
  }));
}

TEST_F(AuthGuide, hashes_passwords) {
  EXPECT_TRUE(run_without_leaks([]() -> Task<> {
    const std::string password = "a long passphrase";
    auth::PasswordHasher hasher;
    const std::string hash = co_await hasher.hash(password);
    const bool matches = co_await hasher.verify(hash, password);
    const bool cut_off = co_await hasher.verify(hash, password + '\0');
    EXPECT_TRUE(matches);
    EXPECT_FALSE(cut_off);
  }));
}

}  // namespace

}  // namespace skerry
