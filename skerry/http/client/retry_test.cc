// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "skerry/async/scope.h"
#include "skerry/http/testing/socket.h"

namespace skerry::http {
namespace {

using namespace skerry::http::testing;
using namespace std::chrono_literals;

/// Answers the first `refusals` requests with `status`.
struct Moody {
  int refusals;
  int status = 503;
  std::string retry_after = {};
  int asked = 0;

  Handler handler() {
    return Handler([this](Request request) -> Task<Response> {
      if (asked++ >= refusals) co_return text(co_await request.body.read_all(100));
      Response refusal(status, "busy");
      if (!retry_after.empty()) co_await refusal.headers.add("retry-after", retry_after);
      co_return std::move(refusal);
    });
  }
};

ClientOptions patient(RetryPolicy policy = {}) {
  policy.backoff = {.first = 1ms, .max = 2s};
  ClientOptions options;
  options.retry = policy;
  return options;
}

TEST(ClientRetry, retries_idempotent_request_until_success) {
  for (const int status : {429, 502, 503, 504}) {
    Moody server{.refusals = 2, .status = status};
    run_served(server.handler(), [&](Served served) -> Task<> {
      Client client(patient());
      Response response = co_await client.send(served.request("PUT", "/", "body"));
      EXPECT_EQ(response.status, 200);
      EXPECT_EQ(co_await response.body.read_all(10), "body");
      EXPECT_EQ(server.asked, 3);
    });
  }
}

TEST(ClientRetry, returns_last_response_when_attempts_are_exhausted) {
  Moody server{.refusals = 100};
  run_served(server.handler(), [&](Served served) -> Task<> {
    Client client(patient());
    Response response = co_await client.get(served.url("/"));
    EXPECT_EQ(response.status, 503);
    EXPECT_EQ(co_await response.body.read_all(10), "busy");
    EXPECT_EQ(server.asked, 3);
  });
}

TEST(ClientRetry, does_not_retry_possibly_executed_request) {
  Moody server{.refusals = 100};
  run_served(server.handler(), [&](Served served) -> Task<> {
    Client client(patient());
    const Response post = co_await client.send(served.request("POST", "/", "order"));
    EXPECT_EQ(post.status, 503);
    EXPECT_EQ(server.asked, 1);
    const Response stream =
        co_await client.send(served.request("PUT", "/", Body(std::make_unique<PatternReader>(3, 1))));
    EXPECT_EQ(stream.status, 503) << "a stream cannot be sent again";
    EXPECT_EQ(server.asked, 2);
    server.status = 500;
    const Response broken = co_await client.get(served.url("/"));
    EXPECT_EQ(broken.status, 500) << "it would be no other the next time";
    EXPECT_EQ(server.asked, 3);
  });
}

TEST(ClientRetry, honors_retry_after) {
  Moody server{.refusals = 1, .retry_after = "1"};
  run_served(server.handler(), [&](Served served) -> Task<> {
    Client client(patient());
    const auto began = steady_now();
    const Response response = co_await client.get(served.url("/"));
    EXPECT_EQ(response.status, 200);
    EXPECT_GE(steady_now() - began, 1s);
    // A caller with a shorter deadline gets the rejection immediately.
    server.asked = 0;
    const Response refused = co_await with_timeout(500ms, client.get(served.url("/")));
    EXPECT_EQ(refused.status, 503);
    EXPECT_EQ(server.asked, 1);
  });
}

TEST(ClientRetry, throttles_retries_when_server_rejects_everything) {
  Moody server{.refusals = 1'000'000};
  run_served(server.handler(), [&](Served served) -> Task<> {
    Client client(patient());
    for (int i = 0; i < 100; ++i) (void)co_await client.get(served.url("/"));
    EXPECT_LT(server.asked, 110) << "the budget for retries is used up";
  });
}

TEST(ClientRetry, retries_post_that_reached_no_server) {
  run_limited([]() -> Task<> {
    auto listener = co_await RawListener::open(any_port());
    const net::Address address = listener->address();
    listener.reset();
    ClientOptions options = patient({.attempts = 50});
    options.backoff = {.first = 1ms, .max = 2ms};
    RetryBudget enough(1000);
    options.retry->budget = &enough;
    Client client(options);
    Server server([](Request) -> Task<Response> { co_return text("taken"); });
    std::optional<Response> response;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        RequestHead head{.method = "POST", .authority = address.to_string()};
        response = co_await client.send(Request(std::move(head), "order"));
      });
      co_await sleep(20ms);
      (void)co_await server.listen(address);
    });
    EXPECT_EQ(response->status, 200);
    co_await server.stop(1s);
  });
}

}  // namespace
}  // namespace skerry::http
