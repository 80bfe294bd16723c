// SPDX-License-Identifier: Apache-2.0
//
// gRPC through the gateway, with the real client and server of skerry/grpc.
#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/grpc/call.h"
#include "skerry/grpc/client.h"
#include "skerry/grpc/framing.h"
#include "skerry/grpc/open.h"
#include "skerry/grpc/server.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/testing/eventually.h"

namespace skerry::platform::gateway {
namespace {

using skerry::testing::EchoImplementation;
using skerry::testing::EchoRequest;
using skerry::testing::EchoResponse;
using skerry::testing::EchoService;
using skerry::testing::eventually;
using namespace std::chrono_literals;

constexpr std::string_view kEchoPrefix = "/skerry.testing.EchoService";

EchoRequest echo_message(std::string text) {
  EchoRequest request;
  request.set_text(std::move(text));
  return request;
}

/// An upstream service and a client, connected through the gateway.
struct GrpcBed {
  std::shared_ptr<EchoImplementation> implementation = std::make_shared<EchoImplementation>();
  grpc::Server server;
  std::unique_ptr<EchoService> client;
};

using GrpcBody = std::function<Task<>(Fixture*, GrpcBed*)>;

void with_grpc(GrpcBody body, GatewayOptions options = {}) {
  with_gateway([&](Fixture* fixture) -> Task<> {
    GrpcBed bed;
    bed.server.serve<EchoService>(bed.implementation);
    co_await fixture->serve("echo", [&bed](http::Request request) { return bed.server.handle(std::move(request)); });
    if (options.routes.empty()) options.routes = {{.path_prefix = std::string(kEchoPrefix), .service = "echo"}};
    co_await fixture->start(std::move(options));
    bed.client = grpc::make_client<EchoService>(grpc::Channel::create(fixture->address.to_string()));
    Result<> outcome = co_await body(fixture, &bed).result();
    bed.client.reset();
    co_await fixture->stop();
    co_await std::move(outcome);
  });
}

TEST(GatewayGrpc, passes_calls_and_their_errors_through) {
  with_grpc([](Fixture*, GrpcBed* bed) -> Task<> {
    const EchoResponse response = co_await bed->client->Echo(echo_message("hello"));
    EXPECT_EQ(response.text(), "hello");
    EchoRequest failing = echo_message("no such thing: 100 %, caf\xc3\xa9");
    failing.set_fail_code(static_cast<int>(Code::kNotFound));
    const Result<EchoResponse> failed = co_await bed->client->Echo(failing).result();
    EXPECT_FALSE(failed);
    if (!failed) {
      EXPECT_EQ(failed.error(), Error::not_found("{}", failing.text()).with_detail("field", "text"));
    }
  });
}

TEST(GatewayGrpc, passes_streams_both_ways_message_by_message) {
  with_grpc([](Fixture*, GrpcBed* bed) -> Task<> {
    co_await with_scope([&](Scope& scope) -> Task<> {
      auto chat = grpc::open(scope, *bed->client, &EchoService::Chat);
      for (int i = 0; i < 50; ++i) {
        co_await chat.requests.send(echo_message(std::to_string(i)));
        const std::optional<EchoResponse> response = co_await chat.responses.receive();
        EXPECT_TRUE(response && response->text() == std::to_string(i));
      }
      chat.requests.close();
      const std::optional<EchoResponse> end = co_await chat.responses.receive();
      EXPECT_FALSE(end.has_value());
    });
  });
}

TEST(GatewayGrpc, forwards_browser_calls) {
  with_grpc([](Fixture* fixture, GrpcBed*) -> Task<> {
    EchoRequest request = echo_message("part");
    request.set_count(2);
    std::string frame;
    grpc::append_frame(frame, false, request.SerializeAsString());
    const auto call = [fixture](std::string_view type, std::string body) {
      http::Request call = fixture->request("POST", std::string(kEchoPrefix) + "/Expand", std::move(body));
      EXPECT_TRUE(call.headers.add("content-type", type));
      return Fixture::ask(&fixture->client, std::move(call));
    };
    const Answer web = co_await call("application/grpc-web+proto", frame);
    EXPECT_EQ(web.header("content-type"), "application/grpc-web+proto");
    EXPECT_TRUE(web.body.ends_with("grpc-status: 0\r\n"));
    const Answer json = co_await call("application/json", R"({"text": "part", "count": 1})");
    EXPECT_EQ(json.body, R"([{"text":"part","number":0}])");
  });
}

TEST(GatewayGrpc, sends_headers_before_first_message) {
  with_grpc([](Fixture*, GrpcBed* bed) -> Task<> {
    EchoRequest request = echo_message("part");
    request.set_count(1000);
    co_await with_scope([&](Scope& scope) -> Task<> {
      auto responses = grpc::open(scope, *bed->client, &EchoService::Expand, request);
      int next = 0;
      while (true) {
        const std::optional<EchoResponse> response = co_await responses.receive();
        if (!response) break;
        EXPECT_EQ(response->number(), next++);
      }
      EXPECT_EQ(next, 1000);
    });
  });
}

TEST(GatewayGrpc, is_exempt_from_http_deadline_and_body_limit) {
  GatewayOptions options;
  options.limits.deadline = 20ms;
  options.limits.max_response_silence = 20ms;
  options.server.max_body_bytes = 1000;
  with_grpc(
      [](Fixture*, GrpcBed* bed) -> Task<> {
        EchoRequest slow = echo_message("slow");
        slow.set_delay_ms(200);
        const EchoResponse response = co_await bed->client->Echo(slow);
        EXPECT_EQ(response.text(), "slow");
        co_await with_scope([&](Scope& scope) -> Task<> {
          auto chat = grpc::open(scope, *bed->client, &EchoService::Chat);
          for (int i = 0; i < 30; ++i) {
            co_await chat.requests.send(echo_message(std::string(100, 'x')));
            const std::optional<EchoResponse> echoed = co_await chat.responses.receive();
            EXPECT_TRUE(echoed.has_value());
          }
          chat.requests.close();
        });
      },
      std::move(options));
}

TEST(GatewayGrpc, honors_client_deadline) {
  with_grpc([](Fixture*, GrpcBed* bed) -> Task<> {
    EchoRequest slow = echo_message("slow");
    slow.set_delay_ms(60'000);
    // The call must reach the service within the deadline, also on a busy machine.
    const Result<EchoResponse> late = co_await with_timeout(1s, bed->client->Echo(slow)).result();
    EXPECT_FALSE(late);
    if (!late) EXPECT_EQ(late.error().code(), Code::kDeadlineExceeded);
    EXPECT_GT(bed->implementation->last_time_left().count(), 0);
    co_await eventually([&] { return bed->implementation->running() == 0; });
  });
}

TEST(GatewayGrpc, returns_deadline_exceeded_on_route_timeout) {
  GatewayOptions options;
  options.routes = {{.path_prefix = std::string(kEchoPrefix), .service = "echo", .deadline = 50ms}};
  with_grpc(
      [](Fixture*, GrpcBed* bed) -> Task<> {
        EchoRequest slow = echo_message("slow");
        slow.set_delay_ms(60'000);
        const Result<EchoResponse> late = co_await bed->client->Echo(slow).result();
        EXPECT_FALSE(late);
        if (!late) EXPECT_EQ(late.error().code(), Code::kDeadlineExceeded) << late.error().to_string();
        co_await eventually([&] { return bed->implementation->running() == 0; });
      },
      std::move(options));
}

TEST(GatewayGrpc, returns_grpc_status_for_missing_route_or_service) {
  GatewayOptions options;
  options.routes = {{.path_prefix = "/other", .service = "echo"}};
  with_grpc(
      [](Fixture* fixture, GrpcBed* bed) -> Task<> {
        const Result<EchoResponse> no_route = co_await bed->client->Echo(echo_message("x")).result();
        EXPECT_FALSE(no_route);
        if (!no_route) EXPECT_EQ(no_route.error().code(), Code::kUnimplemented) << no_route.error().to_string();
        fixture->announce("gone");
        co_await fixture->gateway->set_routes({{.path_prefix = "/", .service = "gone"}});
        const Result<EchoResponse> no_service = co_await bed->client->Echo(echo_message("x")).result();
        EXPECT_FALSE(no_service);
        if (!no_service) EXPECT_EQ(no_service.error().code(), Code::kUnavailable) << no_service.error().to_string();
      },
      std::move(options));
}

TEST(GatewayGrpc, propagates_client_cancellation) {
  with_grpc([](Fixture*, GrpcBed* bed) -> Task<> {
    co_await with_scope([&](Scope& scope) -> Task<> {
      EchoRequest endless = echo_message(std::string(10'000, 'x'));
      endless.set_count(1'000'000);
      {
        auto responses = grpc::open(scope, *bed->client, &EchoService::Expand, endless);
        const std::optional<EchoResponse> first = co_await responses.receive();
        EXPECT_TRUE(first.has_value());
        EXPECT_EQ(bed->implementation->running(), 1);
      }
      co_await eventually([&] { return bed->implementation->running() == 0; });
    });
  });
}

}  // namespace
}  // namespace skerry::platform::gateway
