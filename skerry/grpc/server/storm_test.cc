// SPDX-License-Identifier: Apache-2.0
//
// Floods of aborted calls, and invalid trailers.
#include <vector>

#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/grpc/client.h"
#include "skerry/grpc/open.h"
#include "skerry/grpc/testing/typed_suite.h"
#include "skerry/grpc/testing/wire_suite.h"
#include "skerry/testing/eventually.h"

namespace skerry::grpc {
namespace {

using namespace std::chrono_literals;
using testing::EchoRequest;
using testing::EchoResponse;
using testing::EchoService;

/// Exceeds the server's per-connection concurrency limit.
constexpr int kStorm = 1000;

EchoRequest endless_request() {
  EchoRequest request;
  request.set_delay_ms(3'600'000);
  return request;
}

Task<> expect_calm(WireSetup& setup, EchoService& client) {
  const Result<> ended =
      co_await testing::eventually([&] { return setup.implementation->running() == 0; }, kShortWait).result();
  EXPECT_TRUE(ended);
  const EchoResponse response = co_await client.Echo(echo_request("still here"));
  EXPECT_EQ(response.text(), "still here");
}

TEST(GrpcStorm, timed_out_calls_do_not_leak) {
  run_wire_test([](WireSetup& setup) -> Task<> {
    auto client = make_client<EchoService>(Channel::create(setup.authority));
    int late = 0;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < kStorm; ++i) {
        scope.go([&]() -> Task<> {
          const Result<EchoResponse> outcome = co_await with_timeout(5ms, client->Echo(endless_request())).result();
          if (!outcome && outcome.error().code() == Code::kDeadlineExceeded) ++late;
        });
      }
      co_return;
    });
    EXPECT_EQ(late, kStorm);
    co_await expect_calm(setup, *client);
  });
}

TEST(GrpcStorm, abandoned_streams_do_not_leak) {
  run_wire_test([](WireSetup& setup) -> Task<> {
    auto client = make_client<EchoService>(Channel::create(setup.authority));
    for (int round = 0; round < 10; ++round) {
      (void)co_await with_scope([&](Scope& scope) -> Task<> {
        std::vector<Duplex<EchoRequest, EchoResponse>> chats;
        for (int i = 0; i < kStorm / 10; ++i) {
          chats.push_back(open(scope, *client, &EchoService::Chat));
          co_await chats.back().requests.send(echo_request("m"));
        }
        const std::optional<EchoResponse> first = co_await chats.front().responses.receive();
        EXPECT_TRUE(first.has_value());
        scope.cancel();
      }).result();
    }
    co_await expect_calm(setup, *client);
  });
}

TEST(GrpcStorm, client_reconnects_after_exceeding_reset_limit) {
  run_wire_test([](WireSetup& setup) -> Task<> {
    auto client = make_client<EchoService>(Channel::create(setup.authority));
    for (int round = 0; round < 30; ++round) {
      (void)co_await with_scope([&](Scope& scope) -> Task<> {
        const int before = setup.implementation->started();
        for (int i = 0; i < 100; ++i) scope.go([&]() -> Task<> { (void)co_await client->Echo(endless_request()); });
        (void)co_await testing::eventually([&] { return setup.implementation->started() >= before + 100; }, kShortWait)
            .result();
        scope.cancel();
      }).result();
    }
    // This call may race with the old connection closing.
    (void)co_await client->Echo(echo_request("m")).result();
    co_await expect_calm(setup, *client);
  });
}

TEST(GrpcStorm, request_trailers_are_ignored_and_limited_like_headers) {
  run_wire_test([](WireSetup& setup) -> Task<> {
    http::Headers harmless;
    for (const auto* name : {"grpc-status", "grpc-timeout", "grpc-encoding", "x-echo"}) {
      co_await harmless.add(name, "1");
    }
    http::Request request = setup.grpc_request("Echo", "");
    request.body = http::Body(echo_frame("m"), std::move(harmless));
    WireAnswer answer = co_await exchange_wire(*setup.http2, std::move(request));
    EXPECT_EQ(answer.field("grpc-status"), "0");
    EXPECT_EQ(answer.field("x-echo"), "");

    http::Headers flood;
    for (int i = 0; i < 1100; ++i) co_await flood.add("a", "b");
    request = setup.grpc_request("Collect", "");
    request.body = http::Body(echo_frame("m"), std::move(flood));
    const Result<WireAnswer> refused = co_await exchange_wire(*setup.http2, std::move(request)).result();
    EXPECT_FALSE(refused && refused->field("grpc-status") == "0");
    auto client = make_client<EchoService>(Channel::create(setup.authority));
    co_await expect_calm(setup, *client);
  });
}

TEST(GrpcStorm, too_many_response_trailers_fail_the_call) {
  Runtime runtime({.workers = 1});
  const Result<> outcome = runtime.run([]() -> Task<> {
    http::Server server([](http::Request) -> Task<http::Response> {
      http::Response response(200, http::Body(echo_frame("m")));
      co_await response.headers.add("content-type", "application/grpc");
      for (int i = 0; i < 1100; ++i) co_await response.trailers.add("a", "b");
      co_await response.trailers.add("grpc-status", "0");
      co_return std::move(response);
    });
    const net::Address address = co_await server.listen(*net::Address::from_ip("127.0.0.1", 0));
    {
      auto client = make_client<EchoService>(Channel::create(address.to_string()));
      const Result<EchoResponse> flooded = co_await client->Echo(EchoRequest()).result();
      EXPECT_FALSE(flooded);
    }
    co_await server.stop(10s);
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

}  // namespace
}  // namespace skerry::grpc
