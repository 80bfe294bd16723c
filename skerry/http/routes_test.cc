// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/routes.h"

#include <gtest/gtest.h>

#include "skerry/async/panic.h"
#include "skerry/async/sleep.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/testing/http.h"

namespace skerry::http {
namespace {

using skerry::testing::header;
using skerry::testing::make_request;
using skerry::testing::send_request;
using namespace std::chrono_literals;

Task<Response> say_route(Request request) { co_return text(request.method + " " + std::string(request.route)); }

/// Writes its letter before and after the inner handler's output.
Middleware bracket(const std::string& letter) {
  return [letter](Request&& request, Next next) {
    return [](std::string mark, Request inner, Next rest) -> Task<Response> {
      Response response = co_await rest(std::move(inner));
      response.body = Body(mark + "(" + response.body.take_bytes() + ")");
      co_return std::move(response);
    }(letter, std::move(request), next);
  };
}

TEST(Routes, groups_have_a_prefix_and_their_own_middleware) {
  Routes routes;
  routes.get("/early", say_route);
  routes.use(bracket("a"));
  RouteGroup api = routes.group("/api");
  api.use(bracket("b"));
  api.get("/users/{id}", say_route, {bracket("d")});
  RouteGroup inner = api.group("/v2");
  inner.use(bracket("c"));
  inner.post("/users", say_route);
  routes.get("/late", say_route);
  ASSERT_TRUE(routes.check());
  EXPECT_EQ(send_request(routes, "GET", "/early").body.bytes(), "GET /early");
  EXPECT_EQ(send_request(routes, "GET", "/api/users/7").body.bytes(), "a(b(d(GET /api/users/{id})))");
  EXPECT_EQ(send_request(routes, "POST", "/api/v2/users").body.bytes(), "a(b(c(POST /api/v2/users)))");
  EXPECT_EQ(send_request(routes, "GET", "/late").body.bytes(), "a(GET /late)");
}

TEST(Routes, middleware_can_short_circuit) {
  Routes routes;
  routes.use([](Request request, Next next) -> Task<Response> {
    if (!request.headers.contains("x-key")) co_return Error::unauthenticated("no key");
    co_return co_await next(std::move(request));
  });
  routes.get("/", say_route);
  EXPECT_EQ(send_request(routes, "GET", "/").status, 401);
  EXPECT_EQ(send_request(routes, "GET", "/", {{"x-key", "1"}}).status, 200);
  EXPECT_EQ(send_request(routes, "GET", "/nowhere").status, 401) << "also where there is no route";
}

TEST(Routes, options_and_405_list_allowed_methods) {
  Routes routes;
  routes.get("/users/{id}", say_route);
  routes.del("/users/{id}", say_route);
  routes.post("/users", say_route);
  const Response wrong = send_request(routes, "PUT", "/users/7");
  EXPECT_EQ(wrong.status, 405);
  EXPECT_EQ(header(wrong, "allow"), "DELETE, GET, HEAD, OPTIONS");
  const Response asked = send_request(routes, "OPTIONS", "/users");
  EXPECT_EQ(asked.status, 204);
  EXPECT_EQ(header(asked, "allow"), "OPTIONS, POST");
  EXPECT_EQ(asked.body.bytes(), "");
  EXPECT_EQ(send_request(routes, "OPTIONS", "*").status, 204);
  EXPECT_EQ(send_request(routes, "OPTIONS", "/nowhere").status, 404);
  EXPECT_EQ(send_request(routes, "HEAD", "/users/7").body.bytes(), "HEAD /users/{id}");
}

TEST(Routes, options_route_overrides_automatic_response) {
  Routes routes;
  routes.get("/", say_route);
  routes.route("OPTIONS", "/", say_route);
  EXPECT_EQ(send_request(routes, "OPTIONS", "/").body.bytes(), "OPTIONS /");
}

TEST(Routes, check_reports_invalid_pattern) {
  Routes routes;
  routes.group("/api").get("users/{}", say_route);
  routes.get("/", say_route);
  const Result<> checked = routes.check();
  ASSERT_FALSE(checked);
  EXPECT_NE(checked.error().message().find("/apiusers/{}"), std::string::npos) << checked.error().message();
}

TEST(Routes, supports_custom_error_format) {
  Routes routes;
  routes.use(map_errors([](const Error& error) { return text("sorry: " + error.message(), 418); }));
  routes.get("/", [](Request) -> Task<Response> { co_return retry_after(1500ms, Error::internal("no luck")); });
  const Response response = send_request(routes, "GET", "/");
  EXPECT_EQ(response.status, 418);
  EXPECT_EQ(response.body.bytes(), "sorry: no luck");
  EXPECT_EQ(header(response, "retry-after"), "2");
  EXPECT_EQ(send_request(routes, "GET", "/nowhere").body.bytes(), "sorry: no route for GET /nowhere");
  const Response wrong = send_request(routes, "PUT", "/");
  EXPECT_EQ(wrong.body.bytes(), "sorry: method PUT is not allowed for this path");
  EXPECT_EQ(header(wrong, "allow"), "GET, HEAD, OPTIONS");
}

TEST(Routes, supports_per_route_timeout) {
  Routes routes;
  Handler slow = [](Request) -> Task<Response> {
    co_await sleep(1h);
    co_return text("late");
  };
  routes.get("/slow", slow, {limit_time(1ms)});
  EXPECT_EQ(send_request(routes, "GET", "/slow").status, 504);
}

/// A body of unknown size that repeats "ab".
class Pieces final : public BodyReader {
 public:
  explicit Pieces(int count) : left_(count) {}
  Task<std::optional<std::string>> read() override {
    if (left_-- <= 0) co_return std::nullopt;
    co_return "ab";
  }
  Headers& trailers() override { return trailers_; }

 private:
  int left_;
  Headers trailers_;
};

TEST(Routes, supports_per_route_body_limit) {
  Routes routes;
  routes.post("/", [](Request request) -> Task<Response> { co_return text(co_await request.body.read_all(1 << 20)); },
              {limit_body(4)});
  EXPECT_EQ(send_request(routes, make_request("POST", "/", {}, "four")).body.bytes(), "four");
  EXPECT_EQ(send_request(routes, make_request("POST", "/", {}, "fives")).status, 413);
  const auto stream = [](int count) { return Body(std::make_unique<Pieces>(count)); };
  EXPECT_EQ(send_request(routes, make_request("POST", "/", {}, stream(2))).body.bytes(), "abab");
  EXPECT_EQ(send_request(routes, make_request("POST", "/", {}, stream(3))).status, 413);
}

}  // namespace
}  // namespace skerry::http
