// SPDX-License-Identifier: Apache-2.0
//
// gRPC and WebSockets through a sidecar's outgoing side and a relay to a program, as between two sidecars.
#include "platform/sidecar/relay.h"

#include <gtest/gtest.h>

#include "platform/sidecar/loopback_api.h"
#include "skerry/async/runtime.h"
#include "skerry/grpc/call.h"
#include "skerry/grpc/client.h"
#include "skerry/grpc/open.h"
#include "skerry/grpc/server.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/http/websocket.h"
#include "skerry/telemetry/telemetry.h"
#include "skerry/testing/eventually.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;
using skerry::testing::EchoRequest;
using skerry::testing::EchoResponse;
using skerry::testing::EchoService;

EchoRequest echo_request(std::string text, std::optional<Code> failure = {}) {
  EchoRequest request;
  request.set_text(std::move(text));
  if (failure) request.set_fail_code(static_cast<int>(*failure));
  return request;
}

net::HostPort host_port_of(const net::Address& address) { return {address.ip(), address.port()}; }

Task<http::Response> echo_trailer_names(http::Request request) {
  (void)co_await request.body.read_all(1024);
  std::string names;
  for (const http::Headers::Field field : request.body.trailers()) names += field.name;
  co_return http::text(names);
}

Task<> echo_messages(http::WebSocket& socket) {
  while (std::optional<http::WebSocketMessage> message = co_await socket.receive()) co_await socket.send(message->data);
}

class SidecarRelay : public ::testing::Test {
 protected:
  void run(const std::function<Task<>()>& body) {
    grpc_.serve<EchoService>(implementation_);
    routes_.post("/trailers", [this](http::Request request) {
      upload_begun_ = true;
      return echo_trailer_names(std::move(request));
    });
    routes_.get("/chat", http::websocket(echo_messages));
    Runtime runtime({.workers = 1});
    const Result<> outcome = runtime.run([&] { return serve(body); });
    EXPECT_TRUE(outcome) << outcome.error().to_string();
  }

  std::unique_ptr<EchoService> client_of(const std::string& service) {
    grpc::ChannelOptions options;
    auto resolver = std::make_shared<http::StaticResolver>();
    resolver->set(service, {{.address = api_address_}});
    options.resolver = resolver;
    return grpc::make_client<EchoService>(grpc::Channel::create(service, std::move(options)));
  }

  const std::shared_ptr<skerry::testing::EchoImplementation> implementation_ =
      std::make_shared<skerry::testing::EchoImplementation>();
  net::HostPort api_address_;
  bool upload_begun_ = false;

 private:
  Task<> serve(std::function<Task<>()> body) {
    const net::Address any = co_await net::Address::from_ip("127.0.0.1", 0);
    http::Server program([this](http::Request request) {
      return is_grpc_request(request) ? grpc_.handle(std::move(request)) : routes_.handle(std::move(request));
    });
    const net::HostPort program_address = host_port_of(co_await program.listen(any));
    Relay relay({}, telemetry_, telemetry::SpanKind::kServer);
    const Relay::Forward forward = [&](http::Request request) {
      return relay.send(std::move(request), program_address);
    };
    http::Server callee([&](http::Request request) { return relay.observe(std::move(request), "echo", forward); });
    const http::Endpoint callee_endpoint{.address = host_port_of(co_await callee.listen(any))};
    auto services = std::make_shared<http::StaticResolver>();
    services->set("echo", {callee_endpoint});
    services->set("away", {});
    LoopbackApi api(settings_, {.resolver = services}, telemetry_, [] { return std::string("{}"); });
    const skerry::kafka::ConnectionOptions no_broker{.brokers = ""};
    const std::string url = co_await api.start(no_broker);
    api_address_ = co_await net::HostPort::parse(url.substr(url.rfind('/') + 1));
    Result<> outcome = co_await body().result();
    co_await api.stop();
    co_await callee.stop(1s);
    co_await program.stop(1s);
    co_await std::move(outcome);
  }

  const SidecarSettings settings_{.service = "caller", .command = {}};
  telemetry::Telemetry telemetry_{{.service = "sidecar"}};
  grpc::Server grpc_;
  http::Routes routes_;
};

TEST_F(SidecarRelay, removes_trailers_that_describe_the_caller) {
  run([this]() -> Task<> {
    http::Headers trailers;
    std::string announced;
    for (const char* name :
         {"x-skerry-caller", "x_skerry_caller", "x-skerry-auth-subject", "x-forwarded-client-cert", "x-checksum"}) {
      co_await trailers.add(name, "1");
      announced.append(announced.empty() ? "" : ", ").append(name);
    }
    http::RequestHead head{.method = "POST", .target = "/call/echo/trailers", .authority = api_address_.to_string()};
    co_await head.headers.add("trailer", announced);
    http::Client client;
    auto exchange = co_await client.open(std::move(head));
    co_await exchange.write("body");
    // Over HTTP/1.1, only a body that is relayed as a stream keeps its trailers.
    co_await skerry::testing::eventually([this] { return upload_begun_; });
    co_await exchange.finish(std::move(trailers));
    (void)co_await exchange.head();
    std::string names;
    while (const std::optional<std::string> chunk = co_await exchange.read()) names += *chunk;
    EXPECT_EQ(names, "x-checksum");
  });
}

TEST_F(SidecarRelay, a_grpc_content_type_lifts_no_limit_for_other_bytes) {
  run([this]() -> Task<> {
    http::Client client({.protocol = http::Protocol::kHttp2});
    http::RequestHead head{.method = "POST", .target = "/a.B/C", .authority = "echo"};
    head.headers.add_validated("content-type", "application/grpc");
    const http::Response response =
        co_await client.send(http::Request(std::move(head), http::Body(std::string(1'000'000, 'x'))), api_address_);
    const std::string_view message = response.headers.get("grpc-message").value_or("");
    EXPECT_TRUE(message.contains("its body is not")) << message;
  });
}

TEST_F(SidecarRelay, passes_grpc_calls_and_their_errors) {
  run([this]() -> Task<> {
    const auto echo = client_of("echo");
    const std::string large(1'000'000, 'x');
    const EchoResponse response = co_await echo->Echo(echo_request(large));
    EXPECT_EQ(response.text(), large);
    const Result<EchoResponse> failed = co_await echo->Echo(echo_request("100 %", Code::kNotFound)).result();
    EXPECT_EQ(failed.error(), Error::not_found("100 %").with_detail("field", "text"));
    const auto away = client_of("away");
    const Result<EchoResponse> unreachable = co_await away->Echo(echo_request("")).result();
    EXPECT_EQ(unreachable.error().code(), Code::kUnavailable);
    EXPECT_TRUE(unreachable.error().message().contains("cannot call away")) << unreachable.error().message();
  });
}

TEST_F(SidecarRelay, passes_grpc_streams_message_by_message) {
  run([this]() -> Task<> {
    const auto echo = client_of("echo");
    co_await with_scope([&](Scope& scope) -> Task<> {
      auto chat = grpc::open(scope, *echo, &EchoService::Chat);
      for (int i = 0; i < 20; ++i) {
        co_await chat.requests.send(echo_request(std::to_string(i)));
        const std::optional<EchoResponse> response = co_await chat.responses.receive();
        EXPECT_EQ(response.value().text(), std::to_string(i));
      }
      chat.requests.close();
      const std::optional<EchoResponse> end = co_await chat.responses.receive();
      EXPECT_FALSE(end);
    });
  });
}

TEST_F(SidecarRelay, passes_on_a_grpc_deadline_and_cancellation) {
  run([this]() -> Task<> {
    const auto echo = client_of("echo");
    EchoRequest slow = echo_request("slow");
    slow.set_delay_ms(600'000);
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return with_timeout(1h, echo->Echo(slow)); });
      co_await skerry::testing::eventually([this] { return implementation_->running() == 1; });
      scope.cancel();
    }).result();
    EXPECT_GT(implementation_->last_time_left().count(), 0);
    co_await skerry::testing::eventually([this] { return implementation_->running() == 0; });
  });
}

TEST(SidecarMetrics, names_that_never_answer_share_their_series) {
  telemetry::Telemetry telemetry({.service = "sidecar"});
  Runtime runtime({.workers = 1});
  const Result<> outcome = runtime.run([&]() -> Task<> {
    Relay relay({}, telemetry, telemetry::SpanKind::kClient);
    const Relay::Forward absent = [](http::Request) -> Task<http::Response> { co_return Error::unavailable("absent"); };
    const Relay::Forward present = [](http::Request) -> Task<http::Response> { co_return http::Response(200); };
    for (int i = 0; i < 100; ++i) (void)co_await relay.observe({}, fmt::format("typo-{}", i), absent).result();
    (void)co_await relay.observe({}, "real", present);
    (void)co_await relay.observe({}, "real", absent).result();
  });
  ASSERT_TRUE(outcome);
  const std::string metrics = telemetry.metrics().text();
  EXPECT_TRUE(metrics.contains("typo-15") && metrics.contains("_OTHER"));
  EXPECT_FALSE(metrics.contains("typo-16"));
  EXPECT_TRUE(metrics.contains(R"(peer="real",status="503")")) << metrics;
}

TEST_F(SidecarRelay, passes_websockets) {
  run([this]() -> Task<> {
    http::WebSocket socket = co_await http::WebSocket::connect("ws://" + api_address_.to_string() + "/call/echo/chat");
    co_await socket.send("hello");
    const std::optional<http::WebSocketMessage> answer = co_await socket.receive();
    EXPECT_EQ(answer.value().data, "hello");
  });
}

}  // namespace
}  // namespace skerry::platform
