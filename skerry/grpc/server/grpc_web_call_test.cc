// SPDX-License-Identifier: Apache-2.0
//
// gRPC-Web as its clients send and read it.
#include "skerry/grpc/server/grpc_web_call.h"

#include "skerry/base/encoding.h"
#include "skerry/grpc/cors.h"
#include "skerry/grpc/testing/wire_suite.h"
#include "skerry/testing/http.h"

namespace skerry::grpc {
namespace {

constexpr std::string_view kWebType = "application/grpc-web+proto";
constexpr std::string_view kWebTextType = "application/grpc-web-text";

http::Request web_request(const WireSetup& setup, std::string_view method, std::string body,
                          std::string_view type = kWebType) {
  http::Request request = setup.grpc_request(method, std::move(body));
  EXPECT_TRUE(request.headers.set("content-type", type));
  return request;
}

/// A body as a browser client parses it: the messages and the raw trailers.
struct WebBody {
  std::vector<std::string> messages;
  std::string trailers;
};

WebBody web_body(std::string_view bytes) {
  WebBody body;
  while (bytes.size() >= kMessagePrefixBytes) {
    const bool last = bytes[0] == '\x80';
    std::size_t length = 0;
    for (int i = 1; i < 5; ++i) length = length << 8 | static_cast<unsigned char>(bytes[i]);
    bytes.remove_prefix(kMessagePrefixBytes);
    const std::string payload(bytes.substr(0, length));
    bytes.remove_prefix(std::min(length, bytes.size()));
    if (!last) {
      body.messages.push_back(payload);
      continue;
    }
    body.trailers = payload;
    EXPECT_EQ(bytes, "") << "the trailers come last";
  }
  return body;
}

std::string text_of(const std::string& message) {
  testing::EchoResponse response;
  EXPECT_TRUE(response.ParseFromString(message));
  return response.text();
}

TEST(GrpcServerWeb, unary_call_ends_with_its_trailers_in_the_body) {
  run_wire_test([](WireSetup& setup) -> Task<> {
    for (http::Client* client : {setup.http1, setup.http2}) {
      http::Request request = web_request(setup, "Echo", echo_frame("hello"));
      EXPECT_TRUE(request.headers.add("x-echo", "there"));
      EXPECT_TRUE(request.headers.add("x-echo-trailer-bin", "AP8="));
      const WireAnswer answer = co_await exchange_wire(*client, std::move(request));
      EXPECT_EQ(answer.status, 200);
      EXPECT_EQ(answer.headers.get("content-type"), kWebType);
      EXPECT_EQ(answer.headers.get("x-echo"), "there");
      const WebBody body = web_body(answer.body);
      EXPECT_EQ(body.messages.size(), 1U);
      if (!body.messages.empty()) EXPECT_EQ(text_of(body.messages[0]), "hello");
      EXPECT_EQ(body.trailers, "grpc-status: 0\r\nx-echo-trailer-bin: AP8\r\n");
    }
  });
}

TEST(GrpcServerWeb, text_is_base64_both_ways_with_padding_anywhere) {
  run_wire_test([](WireSetup& setup) -> Task<> {
    const std::string frame = echo_frame("grüße");
    const std::string text = base64_encode(frame.substr(0, 4)) + base64_encode(frame.substr(4));
    const WireAnswer answer = co_await exchange_wire(*setup.http1, web_request(setup, "Echo", text, kWebTextType));
    EXPECT_EQ(answer.headers.get("content-type"), kWebTextType);
    Base64Reader reader;
    const Result<std::string> bytes = reader.feed(answer.body);
    EXPECT_TRUE(bytes && reader.finish());
    if (!bytes) co_return;
    const WebBody body = web_body(*bytes);
    EXPECT_EQ(body.messages.size(), 1U);
    if (!body.messages.empty()) EXPECT_EQ(text_of(body.messages[0]), "grüße");
    EXPECT_EQ(body.trailers, "grpc-status: 0\r\n");
  });
}

TEST(GrpcServerWeb, stream_sends_its_messages_and_then_the_failure) {
  run_wire_test([](WireSetup& setup) -> Task<> {
    testing::EchoRequest request;
    request.set_text("part");
    request.set_count(3);
    request.set_fail_code(9);
    for (http::Client* client : {setup.http1, setup.http2}) {
      const WireAnswer answer = co_await exchange_wire(*client, web_request(setup, "Expand", echo_frame(request)));
      EXPECT_EQ(answer.status, 200);
      const WebBody body = web_body(answer.body);
      EXPECT_EQ(body.messages.size(), 3U);
      EXPECT_TRUE(body.trailers.starts_with("grpc-status: 9\r\ngrpc-message: part\r\ngrpc-status-details-bin: "));
    }
  });
}

TEST(GrpcServerWeb, messages_may_be_json) {
  run_wire_test([](WireSetup& setup) -> Task<> {
    std::string request;
    append_frame(request, false, R"({"text": "hello", "count": 1})");
    for (const auto* method : {"Echo", "Expand"}) {
      const WireAnswer answer =
          co_await exchange_wire(*setup.http1, web_request(setup, method, request, "application/grpc-web+json"));
      const WebBody body = web_body(answer.body);
      EXPECT_EQ(body.messages, std::vector<std::string>{R"({"text":"hello","number":0})"}) << method;
      EXPECT_EQ(body.trailers, "grpc-status: 0\r\n");
    }
  });
}

// The first of the trailers.
Task<std::string> status_line(http::Client& client, http::Request request) {
  const WireAnswer answer = co_await exchange_wire(client, std::move(request));
  const bool is_text = answer.headers.get("content-type") == kWebTextType;
  const std::string trailers = web_body(is_text ? base64_decode(answer.body).value_or("") : answer.body).trailers;
  co_return trailers.substr(0, trailers.find('\r'));
}

TEST(GrpcServerWeb, handles_limits_deadlines_and_malformed_bodies_like_grpc) {
  run_wire_test(
      [](WireSetup& setup) -> Task<> {
        const std::string large = echo_frame(std::string(2000, 'x'));
        testing::EchoRequest slow;
        slow.set_delay_ms(60'000);
        for (const auto* method : {"Echo", "Expand"}) {
          std::string status = co_await status_line(*setup.http1, web_request(setup, method, large));
          EXPECT_EQ(status, "grpc-status: 8") << method;
          status = co_await status_line(*setup.http1, web_request(setup, method, "?!", kWebTextType));
          EXPECT_EQ(status, "grpc-status: 13") << method;
          http::Request late = web_request(setup, method, echo_frame(slow));
          EXPECT_TRUE(late.headers.add("grpc-timeout", "20m"));
          status = co_await status_line(*setup.http1, std::move(late));
          EXPECT_EQ(status, "grpc-status: 4") << method;
        }
        EXPECT_EQ(setup.implementation->running(), 0);
      },
      {.receive_message_bytes_max = 1000});
}

TEST(GrpcServerWeb, decodes_base64_for_any_chunking) {
  const std::string text = base64_encode("a") + base64_encode("bcd") + base64_encode("efgh");
  for (std::size_t step = 1; step <= text.size(); ++step) {
    Base64Reader reader;
    std::string bytes;
    for (std::size_t at = 0; at < text.size(); at += step) bytes += *reader.feed(text.substr(at, step));
    EXPECT_EQ(bytes, "abcdefgh") << step;
    EXPECT_TRUE(reader.finish());
  }
  Base64Reader cut;
  EXPECT_EQ(cut.feed("YWJ"), "");
  EXPECT_FALSE(cut.finish());
  EXPECT_FALSE(Base64Reader().feed("Y=Jj"));
}

TEST(GrpcServerWeb, route_middleware_allows_cross_origin_requests) {
  constexpr std::string_view kShop = "https://shop.example";
  constexpr std::string_view kPath = "/skerry.testing.EchoService/Echo";
  Server grpc;
  grpc.serve<testing::EchoService>(std::make_shared<testing::EchoImplementation>());
  http::Routes routes;
  routes.use(http::cors(cors_options({std::string(kShop)})));
  grpc.add_routes(routes);
  ASSERT_TRUE(routes.check());
  const http::Response allowed = skerry::testing::send_request(
      routes, "OPTIONS", std::string(kPath), {{"origin", kShop}, {"access-control-request-method", "POST"}});
  EXPECT_EQ(allowed.status, 204);
  EXPECT_NE(skerry::testing::header(allowed, "access-control-allow-headers").find("x-grpc-web"), std::string::npos);
  const http::Response answer = skerry::testing::send_request(routes, "POST", std::string(kPath),
                                                              {{"origin", kShop}, {"content-type", kWebType}});
  EXPECT_EQ(skerry::testing::header(answer, "access-control-allow-origin"), kShop);
  EXPECT_NE(skerry::testing::header(answer, "access-control-expose-headers").find("grpc-status"), std::string::npos);
}

}  // namespace
}  // namespace skerry::grpc
