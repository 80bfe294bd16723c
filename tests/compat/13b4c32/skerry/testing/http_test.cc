// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/http.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <stdexcept>

#include "skerry/async/runtime.h"

namespace skerry::testing {
namespace {

/// Streams "1", "2" and "3", then ends or fails.
class CountingReader final : public http::BodyReader {
 public:
  explicit CountingReader(bool fails) : fails_(fails) {}
  Task<std::optional<std::string>> read() override {
    if (count_ < 3) co_return std::to_string(++count_);
    if (fails_) co_return Error::unavailable("the source failed");
    co_return std::nullopt;
  }
  http::Headers& trailers() override { return trailers_; }

 private:
  bool fails_;
  int count_ = 0;
  http::Headers trailers_;
};

Task<http::Response> stream_numbers(http::Request request) {
  http::Response response(200);
  response.body = http::Body(std::make_unique<CountingReader>(request.param("end") == "fail"));
  co_return std::move(response);
}

TEST(InMemoryHttp, routes_a_request) {
  http::Routes routes;
  routes.get("/hello/{name}", [](http::Request request) -> Task<http::Response> {
    co_return http::text("hello " + request.param("name"));
  });

  const http::Response response = skerry::testing::send_request(routes, "GET", "/hello/ada");
  EXPECT_EQ(response.status, 200);
  EXPECT_EQ(response.body.bytes(), "hello ada");
  EXPECT_EQ(skerry::testing::header(response, "content-type"), "text/plain; charset=utf-8");

  EXPECT_EQ(header(response, "etag"), "(none)");
  EXPECT_EQ(send_request(routes, "GET", "/missing").status, 404);
}

TEST(InMemoryHttp, passes_headers_and_body_to_a_handler) {
  const http::Handler handler = [](http::Request request) -> Task<http::Response> {
    co_return http::text(std::string(request.headers.get("x-tenant").value_or("")) + " " + request.body.bytes());
  };
  Runtime runtime({.workers = 1});
  const Result<> outcome = runtime.run([&]() -> Task<> {
    http::Request request = skerry::testing::make_request("POST", "/notes", {{"x-tenant", "blue"}}, "buy milk");
    const http::Response response = co_await skerry::testing::call_handler(handler, std::move(request));
    EXPECT_EQ(response.body.bytes(), "blue buy milk");
  });
  EXPECT_TRUE(outcome);
}

TEST(InMemoryHttp, a_handler_error_becomes_an_error_response) {
  http::Routes routes;
  routes.get("/admin",
             [](http::Request) -> Task<http::Response> { co_return Error::unauthenticated("missing token"); });
  const http::Response response = send_request(routes, "GET", "/admin");
  EXPECT_EQ(response.status, 401);
  EXPECT_TRUE(response.body.bytes().contains("missing token"));
}

TEST(InMemoryHttp, reads_a_streamed_body_and_throws_if_the_stream_fails) {
  http::Routes routes;
  routes.get("/numbers/{end}", stream_numbers);
  EXPECT_EQ(send_request(routes, "GET", "/numbers/complete").body.bytes(), "123");
  EXPECT_THROW(send_request(routes, "GET", "/numbers/fail"), std::runtime_error);
}

TEST(InMemoryHttp, rejects_an_invalid_header) {
  EXPECT_THROW(make_request("GET", "/", {{"invalid name", "x"}}), std::invalid_argument);
}

}  // namespace
}  // namespace skerry::testing
