// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/user/sign_in.h"

#include "examples/shop/service_database.h"

#include "skerry/auth/jwt_authenticator.h"
#include "skerry/sql/upsert.h"

namespace shop {

using skerry::Error;
using skerry::Task;
namespace auth = skerry::auth;
namespace http = skerry::http;

namespace {

/// The issuer and the audience of tokens.
constexpr const char* kShop = "shop";
/// The administrator's user ID and role.
constexpr const char* kAdmin = "admin";
constexpr std::chrono::seconds kTokenLifetime{3600};
constexpr std::size_t kMaxSignInBytes = 4096;
constexpr std::size_t kMinPasswordBytes = 8;
/// Far above the versions of UserStore, which shares the database.
constexpr int kSignInSchemaVersion = 100;
constexpr const char* kSignInSchema = R"(
    create table passwords (user_id text primary key, hash text not null);
    create table signing_keys (id integer primary key, pem text not null))";

struct Login {
  std::string user_id, password;
  static constexpr std::array<std::string_view, 2> kRequiredFields{"user_id", "password"};
};
BOOST_DESCRIBE_STRUCT(Login, (), (user_id, password))

struct PasswordChange {
  std::string password;
  std::optional<std::string> current_password;
};
BOOST_DESCRIBE_STRUCT(PasswordChange, (), (password, current_password))

struct IssuedToken {
  std::string access_token;
  std::string token_type = "Bearer";
  std::int64_t expires_in = kTokenLifetime.count();
};
BOOST_DESCRIBE_STRUCT(IssuedToken, (), (access_token, token_type, expires_in))

}  // namespace

Task<> SignIn::open(std::string admin_password) {
  if (admin_password.size() < kMinPasswordBytes)
    co_await Error::invalid_argument("SHOP_ADMIN_PASSWORD needs at least {} characters", kMinPasswordBytes);
  admin_hash_ = co_await hasher_.hash(std::move(admin_password));
  skerry::sql::Database& database = store_->database();
  const std::vector<skerry::sql::Migration> migrations{
      {kSignInSchemaVersion, "sign-in", kSignInSchema, "", for_mysql(kSignInSchema)}};
  co_await database.migrate(migrations);
  const auth::Key candidate = co_await auth::Key::generate();
  const std::string pem = co_await candidate.private_pem();
  co_await database.execute(
      skerry::sql::upsert(database, "insert into signing_keys (id, pem) values (1, ?) on conflict do nothing"), pem);
  const auto stored = co_await database.one<std::string>("select pem from signing_keys where id = 1");
  key_ = co_await auth::Key::from_pem(stored.value_or(""), "ES256");
  guard_.emplace(std::make_shared<auth::JwtAuthenticator>(
      auth::JwtOptions{.rules = {.issuer = kShop, .audience = kShop}, .keys = {*key_}}));
}

Task<> SignIn::check_password(std::string user_id, std::string password) {
  const auto stored =
      co_await store_->database().one<std::string>("select hash from passwords where user_id = ?", user_id);
  const std::string hash = user_id == kAdmin ? admin_hash_ : stored.value_or("");
  const bool matches = co_await hasher_.verify(hash, std::move(password));
  if (!matches) co_await Error::unauthenticated("wrong user ID or password");
}

Task<http::Response> SignIn::log_in(http::Request request) {
  const std::string body = co_await request.body.read_all(kMaxSignInBytes);
  // The parser's own message could quote the password.
  const auto login = skerry::parse_json<Login>(body);
  if (!login) co_return Error::invalid_argument("expected a JSON object with the strings user_id and password");
  co_await check_password(login->user_id, login->password);
  const auth::Identity identity{.subject = login->user_id, .roles = {login->user_id == kAdmin ? kAdmin : "buyer"}};
  std::string token =
      co_await auth::sign_jwt(*key_, identity, {.issuer = kShop, .audience = kShop, .lifetime = kTokenLifetime});
  http::Response response = http::json(skerry::to_json(IssuedToken{.access_token = std::move(token)}));
  co_await response.headers.set("cache-control", "no-store");
  co_return std::move(response);
}

Task<http::Response> SignIn::set_password(http::Request request) {
  // This route verifies the token itself, so it is safe even without the gateway.
  const auth::IdentityPtr caller = co_await guard_->check(request);
  const std::string user_id = request.param("id");
  const std::string body = co_await request.body.read_all(kMaxSignInBytes);
  const auto change = skerry::parse_json<PasswordChange>(body);
  if (!change || change->password.size() < kMinPasswordBytes) {
    co_return skerry::invalid_field("password", fmt::format("expected at least {} characters", kMinPasswordBytes));
  }
  if (!caller->has_role(kAdmin)) {
    if (caller->subject != user_id) co_return Error::permission_denied("you can only change your own password");
    co_await check_password(user_id, change->current_password.value_or(""));
  }
  const std::optional<User> user = co_await store_->find(user_id);
  if (!user) co_return Error::not_found("no user {}", user_id);
  const std::string hash = co_await hasher_.hash(change->password);
  skerry::sql::Database& db = store_->database();
  co_await db.execute(skerry::sql::upsert(db,
                                          "insert into passwords (user_id, hash) values (?, ?) on "
                                          "conflict (user_id) do update set hash = excluded.hash"),
                      user_id, hash);
  co_return http::Response(204);
}

Task<http::Response> SignIn::public_keys() { co_return http::json(auth::Key::to_jwks({*key_})); }

}  // namespace shop
