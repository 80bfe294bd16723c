// SPDX-License-Identifier: Apache-2.0
//
// The login of docs/build/auth.md, which needs a whole service.
#include <gtest/gtest.h>

#include "skerry/auth/caller.h"
#include "skerry/auth/jwt_authenticator.h"
#include "skerry/auth/password.h"
#include "skerry/sql/database.h"
#include "skerry/testing/signed_in.h"
#include "skerry/testing/test_service.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

struct Login {
  std::string name;
  std::string password;
};
BOOST_DESCRIBE_STRUCT(Login, (), (name, password))

void add_login(Service& app, sql::Database& db) {
  const std::string secret = app.flag("--login-secret", "", "The secret that signs tokens", "LOGIN_SECRET");
  const Result<auth::Key> key = auth::Key::from_secret(secret);
  if (!key) return app.refuse_to_start(Error::invalid_argument("LOGIN_SECRET needs 32 or more random bytes"));

  const auth::JwtOptions options{.rules = {.issuer = "shop", .audience = "shop"}, .keys = {*key}};
  const auto tokens = std::make_shared<auth::JwtAuthenticator>(options);
  app.routes().use(auth::Guard(tokens).identify());
  const auto hasher = std::make_shared<auth::PasswordHasher>();

  app.post("/account/sign-up", [&db, hasher](http::FromJson<Login> login) -> Task<> {
    const std::string hash = co_await hasher->hash(login->password);
    co_await db.execute("insert into users values (?, ?)", login->name, hash);
  });
  app.post("/account/login", [&db, hasher, key](http::FromJson<Login> login) -> Task<http::Response> {
    const auto hash = co_await db.one<std::string>("select hash from users where name = ?", login->name);
    const bool matches = co_await hasher->verify(hash.value_or(""), login->password);
    if (!matches) co_return Error::unauthenticated("wrong name or password");
    const auth::Identity user{.subject = login->name, .roles = {"customer"}};
    const auth::TokenOptions token{.issuer = "shop", .audience = "shop", .lifetime = 15min};  // an hour by default
    co_return http::text(co_await auth::sign_jwt(*key, user, token));
  });
  app.get("/account/me", [](auth::Caller user) -> Task<http::Response> { co_return http::text(user.subject()); });
  app.get("/welcome", [](std::optional<auth::Caller> user) -> Task<http::Response> {
    const std::string name = user ? user->subject() : "stranger";  // here the login is optional
    co_return http::text("Welcome, " + name);
  });

  http::RouteGroup admin = app.routes().group("/admin");
  admin.use(auth::Guard(tokens, {.roles = {"admin"}}).middleware());
  admin.del("/users", [&db]() -> Task<> { co_await db.execute("delete from users"); });
}

TEST(LoginGuide, issues_a_token_for_the_right_password_only) {
  const auto set_up = [](Service& app) {
    sql::Database& db = app.database({"create table users (name text primary key, hash text not null)"});
    add_login(app, db);
  };
  testing::TestService service("shop", set_up, {.environment = {{"LOGIN_SECRET", std::string(32, 'x')}}});
  const std::string right = R"({"name":"user-1","password":"a long passphrase"})";
  const std::string wrong = R"({"name":"user-1","password":"another passphrase"})";
  EXPECT_EQ(service.post("/account/login", right).status, 401);
  EXPECT_EQ(service.post("/account/sign-up", right).status, 204);
  EXPECT_EQ(service.post("/account/sign-up", wrong).status, 409);
  EXPECT_EQ(service.post("/account/login", wrong).status, 401);
  const std::string token(service.post("/account/login", right).body.bytes());
  EXPECT_EQ(service.get("/account/me", {{"authorization", "Bearer " + token}}).body.bytes(), "user-1");
  EXPECT_EQ(service.get("/welcome").body.bytes(), "Welcome, stranger");
  const http::Response anonymous = service.get("/account/me");
  EXPECT_EQ(anonymous.status, 401);
  EXPECT_TRUE(anonymous.body.bytes().contains("authentication is required; send a bearer token"));
  const http::Response customer = service.del("/admin/users", {{"authorization", "Bearer " + token}});
  EXPECT_EQ(customer.status, 403);
  EXPECT_TRUE(customer.body.bytes().contains(R"(this request needs a role such as \"admin\")"));
  EXPECT_EQ(service.del("/admin/users", testing::signed_in({.subject = "ada", .roles = {"admin"}})).status, 204);
}

Task<http::Response> show_terms() { co_return http::text("our terms"); }
Task<http::Response> list_orders() { co_return http::text("no orders"); }

void guard_everything(Service& app, const std::shared_ptr<auth::Authenticator>& tokens) {
  app.get("/terms", show_terms, {http::public_route()});  // stays open, so it comes before the guard
  app.routes().use(auth::Guard(tokens, {.scopes = {"orders:read"}}).middleware());
  app.get("/orders", list_orders);
}

TEST(LoginGuide, a_guard_on_the_whole_service_spares_public_routes) {
  const auth::Key key = auth::Key::from_secret(std::string(32, 'x')).value();
  const auth::JwtOptions options{.rules = {.issuer = "shop"}, .keys = {key}};
  const auto tokens = std::make_shared<auth::JwtAuthenticator>(options);
  testing::TestService service("shop", [tokens](Service& app) { guard_everything(app, tokens); });
  EXPECT_EQ(service.get("/terms").status, 200);
  EXPECT_EQ(service.get("/orders").status, 401);
  EXPECT_EQ(service.get("/orders", testing::signed_in({.subject = "ada"})).status, 403);
  EXPECT_EQ(service.get("/orders", testing::signed_in({.subject = "ada", .scopes = {"orders:read"}})).status, 200);
}

}  // namespace
}  // namespace skerry
