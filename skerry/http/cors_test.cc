// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/cors.h"

#include <gtest/gtest.h>

#include "skerry/testing/http.h"

namespace skerry::http {
namespace {

using skerry::testing::header;
using skerry::testing::send_request;

constexpr std::string_view kShop = "https://shop.example";

Task<Response> answer_user(Request request) {
  if (request.param("id") == "0") co_return Error::not_found("no user 0");
  co_return text("user");
}

TEST(Cors, allowed_origin_can_read_responses_and_errors) {
  Routes routes;
  routes.use(cors({.origins = {std::string(kShop)}, .exposed_headers = {"x-total"}, .credentials = true}));
  routes.get("/users/{id}", answer_user);
  for (const auto& [target, status] : {std::pair("/users/1", 200), {"/users/0", 404}, {"/nowhere", 404}}) {
    const Response response = send_request(routes, "GET", target, {{"origin", kShop}});
    EXPECT_EQ(response.status, status);
    EXPECT_EQ(header(response, "access-control-allow-origin"), kShop);
    EXPECT_EQ(header(response, "access-control-allow-credentials"), "true");
    EXPECT_EQ(header(response, "access-control-expose-headers"), "x-total");
    EXPECT_EQ(header(response, "vary"), "origin");
  }
  for (const std::string_view origin : {"https://evil.example", "null", "https://shop.example.evil.example"}) {
    const Response response = send_request(routes, "GET", "/users/1", {{"origin", origin}});
    EXPECT_EQ(header(response, "access-control-allow-origin"), "(none)");
    EXPECT_EQ(header(response, "vary"), "origin") << "a cache must not give it to the shop";
  }
}

TEST(Cors, a_wildcard_origin_covers_only_subdomains_with_its_scheme_and_port) {
  Routes routes;
  routes.use(cors({.origins = {"https://*.shop.example"}, .credentials = true}));
  routes.get("/users/{id}", answer_user);
  const auto allowed = [&](std::string_view origin) {
    return header(send_request(routes, "GET", "/users/1", {{"origin", origin}}), "access-control-allow-origin");
  };
  for (const char* origin : {"https://a.shop.example", "https://a.b-1.shop.example"})
    EXPECT_EQ(allowed(origin), origin);
  for (const char* origin :
       {"https://shop.example", "https://.shop.example", "https://ashop.example", "http://a.shop.example",
        "https://a.shop.example:8443", "https://a.example/.shop.example", "https://*.shop.example"})
    EXPECT_EQ(allowed(origin), "(none)") << origin;
}

Response preflight_under(const CorsOptions& options, std::string_view method, std::string_view headers) {
  Routes routes;
  routes.use(cors(options));
  routes.get("/users/{id}", answer_user);
  return send_request(
      routes, "OPTIONS", "/users/1",
      {{"origin", kShop}, {"access-control-request-method", method}, {"access-control-request-headers", headers}});
}

TEST(Cors, a_wildcard_is_spelled_out_where_a_browser_would_take_it_literally) {
  CorsOptions options{
      .origins = {std::string(kShop)}, .methods = {"*"}, .allowed_headers = {"*"}, .exposed_headers = {"*"}};
  EXPECT_EQ(header(preflight_under(options, "DELETE", "x-a"), "access-control-allow-headers"), "*");
  EXPECT_EQ(header(preflight_under(options, "DELETE", "authorization,x-a"), "access-control-allow-headers"),
            "authorization,x-a");
  options.credentials = true;
  const Response answer = preflight_under(options, "DELETE", "content-type");
  EXPECT_EQ(header(answer, "access-control-allow-methods"), "DELETE");
  EXPECT_EQ(header(answer, "access-control-allow-headers"), "content-type");
  EXPECT_EQ(answer.headers.get_all("vary").size(), 2U);

  Routes routes;
  routes.use(cors(options));
  routes.get("/users/{id}", answer_user);
  const Response response = send_request(routes, "GET", "/users/1", {{"origin", kShop}});
  EXPECT_TRUE(header(response, "access-control-expose-headers").contains("content-type"));
}

TEST(Cors, a_method_is_allowed_in_any_letter_case) {
  const CorsOptions options{.origins = {std::string(kShop)}, .methods = {"get", "patch"}, .credentials = true};
  EXPECT_EQ(header(preflight_under(options, "PATCH", "x-a"), "access-control-allow-methods"), "PATCH");
  EXPECT_EQ(header(preflight_under(options, "PUT", "x-a"), "access-control-allow-methods"), "get, patch");
}

TEST(Cors, preflight_uses_target_route_policy) {
  Routes routes;
  RouteGroup open = routes.group("/open");
  open.use(cors({.origins = {"*"}, .methods = {"PUT"}}));
  open.use([](Request, Next) -> Task<Response> { co_return Error::unauthenticated("no key"); });
  open.put("/users/{id}", answer_user);
  routes.put("/closed", answer_user);
  const Response open_answer =
      send_request(routes, "OPTIONS", "/open/users/1", {{"origin", kShop}, {"access-control-request-method", "PUT"}});
  EXPECT_EQ(open_answer.status, 204);
  EXPECT_EQ(header(open_answer, "access-control-allow-origin"), "*");
  EXPECT_EQ(header(open_answer, "access-control-allow-methods"), "PUT");
  EXPECT_EQ(header(open_answer, "access-control-allow-headers"), "authorization, content-type");
  EXPECT_EQ(header(open_answer, "access-control-max-age"), "600");
  const Response closed =
      send_request(routes, "OPTIONS", "/closed", {{"origin", kShop}, {"access-control-request-method", "PUT"}});
  EXPECT_EQ(header(closed, "access-control-allow-origin"), "(none)");
}

}  // namespace
}  // namespace skerry::http
