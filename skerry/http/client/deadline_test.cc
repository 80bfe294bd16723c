// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "skerry/async/scope.h"
#include "skerry/http/http_error.h"
#include "skerry/http/testing/simulated.h"
#include "skerry/http/testing/socket.h"

namespace skerry::http {
namespace {

using namespace skerry::http::testing;
using namespace std::chrono_literals;

/// Expects an error with `code` whose message contains all `parts`.
void expect_error(const Result<Response>& response, Code code, std::initializer_list<std::string> parts) {
  ASSERT_FALSE(response);
  const std::string text = response.error().to_string();
  EXPECT_EQ(response.error().code(), code) << text;
  for (const std::string& part : parts) EXPECT_NE(text.find(part), std::string::npos) << text;
}

TEST(ClientDeadline, distinguishes_handshake_timeout_from_connect_timeout) {
  run_limited([]() -> Task<> {
    // The kernel accepts the connection, but the server never responds.
    auto silent = co_await RawListener::open(any_port());
    const std::string host = silent->address().to_string();
    Client client({.tls_timeout = 20ms});
    const Result<Response> response = co_await client.get("https://" + host + "/").result();
    expect_error(response, Code::kUnavailable, {host, "TLS handshake", "20 ms"});
    if (!response) EXPECT_TRUE(is_retry_safe(response.error()));
  });
}

TEST(ClientDeadline, first_byte_timeout_starts_after_request_is_sent) {
  Handler handler = [](Request request) -> Task<Response> {
    const std::string body = co_await request.body.read_all(1 << 20);
    if (body.empty()) co_await sleep(1h);
    co_return text(body);
  };
  // A body that takes longer to send than the first-byte timeout.
  class SlowReader final : public BodyReader {
   public:
    Task<std::optional<std::string>> read() override {
      if (left_-- == 0) co_return std::nullopt;
      co_await sleep(50ms);
      co_return "x";
    }
    Headers& trailers() override { return trailers_; }

   private:
    int left_ = 4;
    Headers trailers_;
  };
  simulate_served(handler, [](Served served) -> Task<> {
    Client client({.first_byte_timeout = 150ms});
    const Result<Response> late = co_await client.get(served.url("/")).result();
    expect_error(late, Code::kDeadlineExceeded, {served.address.to_string(), "did not respond", "150 ms"});
    Response slow = co_await client.send(served.request("POST", "/", Body(std::make_unique<SlowReader>())));
    EXPECT_EQ(co_await slow.body.read_all(10), "xxxx");
  });
}

TEST(ClientDeadline, total_timeout_covers_response_head_and_body) {
  Handler handler = [](Request request) -> Task<Response> {
    if (request.target == "/late") co_await sleep(1h);
    if (request.target == "/whole") co_return text("whole");
    co_return Response::stream(200, {}, [](BodyWriter body) -> Task<> {
      co_await body.write("first");
      co_await sleep(1h);
    });
  };
  simulate_served(handler, [](Served served) -> Task<> {
    Client client({.total_timeout = 50ms});
    const Result<Response> late = co_await client.get(served.url("/late")).result();
    expect_error(late, Code::kDeadlineExceeded, {served.address.to_string(), "timed out", "50 ms"});
    Response response = co_await client.get(served.url("/endless"));
    EXPECT_EQ(co_await response.body.read(), "first");
    const Result<std::optional<std::string>> rest = co_await response.body.read().result();
    EXPECT_FALSE(rest);
    if (!rest) EXPECT_EQ(rest.error().code(), Code::kDeadlineExceeded);
    Response whole = co_await client.get(served.url("/whole"));
    EXPECT_EQ(co_await whole.body.read_all(10), "whole");
  });
}

}  // namespace
}  // namespace skerry::http
