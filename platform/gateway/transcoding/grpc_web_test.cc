// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/base/encoding.h"
#include "skerry/grpc/framing.h"
#include "skerry/grpc/internal/web_encoding.h"

namespace skerry::platform::gateway {
namespace grpc_web_test {

std::string framed(std::string_view message) {
  std::string frame;
  grpc::append_frame(frame, false, message);
  return frame;
}

/// Speaks only gRPC.
Task<http::Response> echo_call(http::Request request) {
  if (!request.headers.get("content-type")->starts_with("application/grpc+") || request.headers.get("te") != "trailers")
    co_return http::Response(415);
  http::Response response(200);
  co_await response.headers.set("content-type", "application/grpc");
  if (request.path() == "/s/Missing") {
    co_await response.headers.set("grpc-status", "12");
    co_return std::move(response);
  }
  response.body = http::Body(co_await request.body.read_all(kMaxFixtureBodyBytes));
  response.trailers = headers_of({{"grpc-status", "0"}, {"x-count", "1"}});
  co_return std::move(response);
}

Task<Answer> call(Fixture* f, std::string path, std::string type, std::string body) {
  http::Request request = f->request("POST", std::move(path), std::move(body));
  request.headers = headers_of({{"content-type", type}, {"origin", "https://a.example"}});
  return Fixture::ask(&f->client, std::move(request));
}

TEST(GatewayGrpcWeb, converts_binary_and_text_calls_of_any_size) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("app", echo_call);
    co_await f->start_yaml("routes: [{path_prefix: /, service: app, grpc_web: true}]");
    const std::string trailers = std::string("\x80\0\0\0\x1c", 5) + "grpc-status: 0\r\nx-count: 1\r\n";
    for (const std::size_t size : {0U, 1U, 1'000'001U}) {
      const std::string message = framed(std::string(size, 'm'));
      const Answer binary = co_await call(f, "/s/Echo", "application/grpc-web+proto", message);
      EXPECT_EQ(binary.header("content-type"), "application/grpc-web+proto");
      EXPECT_TRUE(binary.body == message + trailers) << size;
      const Answer text = co_await call(f, "/s/Echo", "application/grpc-web-text+proto", base64_encode(message));
      EXPECT_EQ(text.header("content-type"), "application/grpc-web-text+proto");
      EXPECT_TRUE(grpc::Base64Reader().feed(text.body).value_or("") == message + trailers) << size;
    }
    EXPECT_EQ((co_await call(f, "/s/Echo", "application/grpc-webby", "")).status, 415);
  });
}

TEST(GatewayGrpcWeb, a_page_can_read_every_failure) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("app", echo_call);
    f->announce("gone");
    co_await f->start_yaml(R"(
defaults: {grpc_web: true, cors: {origins: ["https://a.example"]}}
routes: [{path_prefix: /s, service: app, max_body_bytes: 100}, {path_prefix: /gone, service: gone}])");
    const std::string type = "application/grpc-web+proto";
    const Answer missing = co_await call(f, "/s/Missing", type, framed(""));
    EXPECT_EQ(missing.header("grpc-status"), "12");
    EXPECT_TRUE(missing.header("access-control-expose-headers").contains("grpc-status"));
    EXPECT_TRUE((co_await call(f, "/gone/Echo", type, framed(""))).body.contains("grpc-status: 14\r\n"));
    const Answer refused = co_await call(f, "/s/Echo", type, framed(std::string(100, 'm')));
    EXPECT_EQ(fmt::format("{} {} {}", refused.status, refused.header("content-type"), refused.header("grpc-status")),
              "200 application/grpc-web 8");
    const Answer garbled = co_await call(f, "/s/Echo", "application/grpc-web-text+proto", "!!!!");
    EXPECT_TRUE(grpc::Base64Reader().feed(garbled.body).value_or("").contains("grpc-status: 3\r\n"));
    http::Request preflight = f->request("OPTIONS", "/s/Echo");
    preflight.headers = headers_of({{"origin", "https://a.example"},
                                    {"access-control-request-method", "POST"},
                                    {"access-control-request-headers", "x-grpc-web"}});
    EXPECT_TRUE((co_await Fixture::ask(&f->client, std::move(preflight)))
                    .header("access-control-allow-headers")
                    .contains("x-grpc-web"));
  });
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "protocol: http2",
                      refusal_of("routes: [{path: /, url: 'http://a', grpc_web: true}]"));
}

}  // namespace grpc_web_test
}  // namespace skerry::platform::gateway
