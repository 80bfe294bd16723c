// SPDX-License-Identifier: Apache-2.0
//
// A small API with callers and its own error format, and its OpenAPI document. The manual quotes it.
#include "skerry/auth/caller.h"

#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include "skerry/async/leak_check.h"
#include "skerry/auth/identity_headers.h"
#include "skerry/auth/jwt_authenticator.h"
#include "skerry/grpc/openapi.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/http/error_format.h"
#include "skerry/http/operation.h"
#include "skerry/http/pagination.h"
#include "skerry/http/provide.h"
#include "skerry/http/with_status.h"
#include "skerry/testing/signed_in.h"

namespace skerry {
namespace {

struct Article {
  std::string slug;
  std::string author;
};
BOOST_DESCRIBE_STRUCT(Article, (), (slug, author))

struct Tenant {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(Tenant, (), (name))

struct Errors {
  std::map<std::string, std::vector<std::string>> errors;
};
BOOST_DESCRIBE_STRUCT(Errors, (), (errors))

Errors errors_of(const Error& error) { return {http::messages_by_field(error, "body")}; }

Task<> remove_article() { co_return; }

class CallerApi : public ::testing::Test {
 protected:
  CallerApi() {
    auth::JwtOptions options{.rules = {.issuer = "blog"}, .keys = {key}};
    options.source = {.scheme = "Token", .cookie = "session"};
    const auto tokens = std::make_shared<auth::JwtAuthenticator>(options);
    const auth::Guard guard(tokens);

    app.format_errors(http::error_format(errors_of, {.invalid_status = 422}));
    app.use(guard.identify());
    app.post("/articles", [](http::FromJson<Article> in, auth::Caller user) -> Task<http::Created<Article>> {
      co_return {Article{in->slug, user.subject()}, "/articles/" + in->slug};
    });
    app.get("/greeting", [](std::optional<auth::Caller> user) -> Task<http::Response> {
      co_return http::text(user ? user->subject() : "stranger");
    });
    app.get("/api/v1/tags/{tag}", [](http::Paging<int>) -> Task<http::Page<Article>> { co_return {}; });
    app.get("/api/v1/tags/by-tag", remove_article);

    http::RouteGroup admin = app.group("/admin");
    admin.use(auth::Guard(tokens, {.roles = {"admin"}}).middleware());
    admin.use(http::operation({.tags = {"moderation"}}));
    admin.del("/articles/{slug}", remove_article,
              {http::operation({.id = "removeArticle", .summary = "Removes an article", .errors = {404}})});
  }

  std::string token() const { return *auth::sign_jwt(key, {.subject = "u1"}, {.issuer = "blog"}); }
  std::string get(const char* target, const testing::TestHeaders& headers = {}) const {
    const http::Response response = testing::send_request(app, "GET", target, headers);
    return response.status == 200 ? response.body.bytes() : std::to_string(response.status);
  }
  http::Response post(const char* target, const testing::TestHeaders& headers, const char* body) const {
    return testing::send_request(
        app, testing::make_request("POST", target, headers.with("content-type", "application/json"), body));
  }
  std::string documented(const std::string& pointer) {
    grpc::add_openapi(app, server, "blog");
    const boost::json::value document = parse_json_value(get("/openapi.json")).value();
    boost::system::error_code missing;
    const boost::json::value* value = document.find_pointer(pointer, missing);
    return value != nullptr ? json_text(*value) : "";
  }

  const auth::Key key = *auth::Key::generate();
  grpc::Server server;
  http::Routes app;
};

TEST_F(CallerApi, required_caller_is_checked_before_the_body) {
  const http::Response anonymous = post("/articles", {}, "{");
  EXPECT_EQ(anonymous.status, 401);
  EXPECT_EQ(testing::header(anonymous, "www-authenticate"), "Token");
  EXPECT_EQ(anonymous.body.bytes(), R"({"errors":{"body":["authentication is required; )"
                                    R"(send the header authorization: Token TOKEN or the cookie session"]}})");
  const testing::TestHeaders owner{{"authorization", "token " + token()}};
  const http::Response invalid = post("/articles", owner, R"({"slug":1})");
  EXPECT_EQ(invalid.status, 422);
  EXPECT_EQ(invalid.body.bytes(), R"({"errors":{"slug":["expected a string, got 1"]}})");
  EXPECT_EQ(post("/articles", owner, R"({"slug":"a"})").body.bytes(), R"({"slug":"a","author":"u1"})");
}

TEST_F(CallerApi, optional_caller_may_be_absent_but_not_invalid) {
  EXPECT_EQ(get("/greeting"), "stranger");
  EXPECT_EQ(get("/greeting", {{"authorization", "Token " + token()}}), "u1");
  EXPECT_EQ(get("/greeting", {{"authorization", "Token stale"}}), "401");
  EXPECT_EQ(get("/api/v1/tags/a", {{"authorization", "Token stale"}}), R"({"items":[]})");
}

TEST_F(CallerApi, token_is_read_only_from_its_source) {
  const std::string cookie = "session=" + token();
  EXPECT_EQ(get("/greeting", {{"authorization", "Bearer " + token()}}), "stranger");
  EXPECT_EQ(get("/greeting", {{"cookie", "a=b; " + cookie}}), "u1");
  EXPECT_EQ(get("/greeting", {{"cookie", cookie + "; " + cookie}}), "401");
  EXPECT_EQ(get("/greeting", {{"cookie", cookie}, {"authorization", "Token stale"}}), "401");
  const auth::JwtOptions options{.rules = {.issuer = "blog"}, .keys = {key}, .source = {.header = "X-Token"}};
  app.get("/own", remove_article, {auth::Guard(std::make_shared<auth::JwtAuthenticator>(options)).middleware()});
  EXPECT_EQ(get("/own", {{"x-token", token()}}), "204");
  EXPECT_EQ(get("/own", {{"authorization", "Bearer " + token()}}), "401");
}

TEST_F(CallerApi, credentials_are_verified_once) {
  struct Counting final : auth::BearerAuthenticator {
    Task<auth::IdentityPtr> authenticate(auth::Credentials) override {
      co_return std::make_shared<auth::Identity>(auth::Identity{.claims = {{"tenant", {std::to_string(++calls)}}}});
    }
    int calls = 0;
  };
  app.use(auth::Guard(std::make_shared<Counting>()).middleware());
  http::RouteGroup api = app.group("/api");
  api.use(http::provide([](auth::Caller user) -> Task<Tenant> {
    if (user->claim("tenant").empty()) co_return Error::permission_denied("you belong to no tenant");
    co_return Tenant{std::string(user->claim("tenant"))};
  }));
  api.get("/tenant", [](http::FromMiddleware<Tenant> tenant) -> Task<Tenant> { co_return *tenant; });
  EXPECT_EQ(get("/api/tenant"), R"({"name":"1"})");
  EXPECT_EQ(get("/api/tenant"), R"({"name":"2"})");
}

TEST_F(CallerApi, caller_must_meet_the_policies_of_all_guards) {
  const auto tokens = std::make_shared<auth::GatewayAuthenticator>();
  const auth::Guard anyone(tokens);
  const http::Middleware admins = auth::Guard(tokens, {.roles = {"admin"}}).identify();
  const auto handler = [](auth::Caller) -> Task<> { co_return; };
  const auto tenant = http::provide([](auth::Caller) -> Task<Tenant> { co_return {}; });
  app.get("/lazy", handler, {admins, anyone.identify()});
  app.get("/eager", handler, {admins, anyone.middleware()});
  app.get("/provided", remove_article, {tenant, anyone.identify(), admins});
  app.get("/optional", [](std::optional<auth::Caller>) -> Task<> { co_return; }, {admins, anyone.identify()});
  app.get("/untaken", remove_article, {admins, anyone.middleware(), admins});
  const testing::TestHeaders visitor = testing::signed_in({.subject = "u2"});
  for (const std::string path : {"/lazy", "/eager", "/provided", "/optional"}) {
    SCOPED_TRACE(path);
    EXPECT_EQ(get(path.c_str(), testing::signed_in({.subject = "u1", .roles = {"admin"}})), "204");
    EXPECT_EQ(get(path.c_str(), visitor), "403");
    EXPECT_EQ(get(path.c_str()), path == "/optional" ? "204" : "401");
    EXPECT_NE(documented("/paths/~1" + path.substr(1) + "/get/responses/403"), "");
  }
  EXPECT_EQ(get("/untaken", visitor), "204");
}

TEST_F(CallerApi, route_without_a_guard_is_refused) {
  const Result<> added = http::Routes().add("GET", "/", [](std::optional<auth::Caller>) -> Task<> { co_return; });
  EXPECT_TRUE(!added && added.error().message().contains("auth::Caller needs a guard"));
}

TEST_F(CallerApi, refusal_of_a_guard_goes_through_the_format_and_map_errors) {
  EXPECT_TRUE(testing::send_request(app, "DELETE", "/admin/articles/a").body.bytes().starts_with(R"({"errors":)"));
  app.use(http::map_errors([](const Error&) { return http::text("sorry", 401); }));
  const auth::Guard guard(std::make_shared<auth::JwtAuthenticator>(auth::JwtOptions{.rules = {}, .keys = {key}}));
  app.get("/mapped", remove_article, {guard.middleware()});
  const http::Response mapped = testing::send_request(app, "GET", "/mapped");
  EXPECT_EQ(mapped.body.bytes(), "sorry");
  EXPECT_EQ(testing::header(mapped, "www-authenticate"), "Bearer");
  EXPECT_EQ(documented("/paths/~1mapped/get/responses/default"), R"({"description":"The call failed"})");
}

TEST_F(CallerApi, caller_of_a_test_needs_no_token_but_must_meet_the_policy) {
  const testing::TestHeaders owner = testing::signed_in({.subject = "u1", .roles = {"admin"}});
  EXPECT_EQ(testing::send_request(app, "DELETE", "/admin/articles/a", owner).status, 204);
  const testing::TestHeaders visitor = testing::signed_in({.subject = "u2"});
  EXPECT_EQ(testing::send_request(app, "DELETE", "/admin/articles/a", visitor).status, 403);
  EXPECT_EQ(get("/greeting", {{owner.begin()->first, R"({"subject":"u1"})"}}), "stranger");

  const auth::Guard admins(std::make_shared<auth::GatewayAuthenticator>(), {.roles = {"admin"}});
  app.get("/lazy", [](std::optional<auth::Caller>) -> Task<> { co_return; }, {admins.identify()});
  EXPECT_EQ(get("/lazy", visitor), "403");
  server.serve<testing::EchoService>(std::make_shared<testing::EchoImplementation>());
  server.add_interceptor(admins.interceptor());
  EXPECT_TRUE(run_without_leaks([&]() -> Task<> {
    const auto client = server.local_client<testing::EchoService>();
    co_await grpc::with_metadata({{owner.begin()->first, owner.begin()->second}}, client->Echo({}));
  }));
}

TEST_F(CallerApi, openapi_has_ids_tags_and_statuses) {
  const std::string tags = "/paths/~1api~1v1~1tags~1{tag}/get/";
  EXPECT_EQ(documented(tags + "operationId"), R"("getV1TagsByTag")");
  EXPECT_EQ(documented("/paths/~1api~1v1~1tags~1by-tag/get/operationId"), R"("getV1TagsByTag2")");
  EXPECT_EQ(documented(tags + "tags"), R"(["tags"])");
  EXPECT_EQ(documented(tags + "parameters/1/schema"), R"({"type":"integer","minimum":1,"maximum":100,"default":20})");
  const std::string removal = "/paths/~1admin~1articles~1{slug}/delete/";
  EXPECT_EQ(documented(removal + "operationId"), R"("removeArticle")");
  EXPECT_EQ(documented(removal + "tags"), R"(["moderation"])");
  EXPECT_EQ(documented(removal + "summary"), R"("Removes an article")");
  for (const char* status : {"401", "403", "404", "422", "default"}) {
    EXPECT_EQ(documented(removal + "responses/" + status), R"({"$ref":"#/components/responses/blog.Error"})");
  }
  EXPECT_EQ(documented("/components/responses/blog.Error/content/application~1json/schema/$ref"),
            R"("#/components/schemas/blog.Errors")");
  EXPECT_EQ(documented("/paths/~1articles/post/responses/201/content/application~1json/schema/$ref"),
            R"("#/components/schemas/blog.Article")");
}

TEST_F(CallerApi, openapi_has_the_security_that_is_enforced) {
  app.get("/trusting", remove_article, {auth::Guard(std::make_shared<auth::GatewayAuthenticator>()).middleware()});
  const std::string schemes = R"([{"header.authorization.token":[]},{"cookie.session":[]})";
  EXPECT_EQ(documented("/paths/~1articles/post/security"), schemes + "]");
  EXPECT_EQ(documented("/paths/~1greeting/get/security"), schemes + ",{}]");
  EXPECT_EQ(documented("/paths/~1api~1v1~1tags~1{tag}/get/security"), "");
  EXPECT_EQ(documented("/paths/~1trusting/get/x-caller-required"), "true");
  EXPECT_EQ(documented("/components/securitySchemes/cookie.session"),
            R"({"type":"apiKey","in":"cookie","name":"session"})");
}

TEST_F(CallerApi, grpc_methods_over_json_share_the_error_format) {
  server.serve<testing::EchoService>(std::make_shared<testing::EchoImplementation>());
  server.add_routes(app);
  const http::Response invalid = post("/skerry.testing.EchoService/Echo", {}, "{");
  EXPECT_EQ(invalid.status, 422);
  EXPECT_TRUE(invalid.body.bytes().starts_with(R"({"errors":)")) << invalid.body.bytes();
}

}  // namespace
}  // namespace skerry
