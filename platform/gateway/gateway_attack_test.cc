// SPDX-License-Identifier: Apache-2.0
//
// Requests crafted so that the gateway and the service interpret them differently.
#include <vector>

#include "platform/gateway/gateway.h"
#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/async/sync.h"

namespace skerry::platform::gateway {
namespace {

using namespace http::testing;

struct Disguise {
  std::string request;
  /// The single framing header that the service receives.
  std::string framing;
  std::string body;
};

std::size_t count(std::string_view text, std::string_view part) {
  std::size_t found = 0;
  for (std::size_t at = text.find(part); at != std::string_view::npos; at = text.find(part, at + 1)) ++found;
  return found;
}

TEST(GatewayAttack, upstream_always_gets_one_framing_header) {
  const std::string start = "POST / HTTP/1.1\r\nHost: h\r\n";
  const std::string chunked = "Transfer-Encoding: chunked\r\n";
  const std::vector<Disguise> disguises{
      {start + "Content-Length: 5\r\ncontent-length: 5\r\n\r\nhello", "content-length: 5", "hello"},
      {start + "Content-Length: 005\r\n\r\nhello", "content-length: 5", "hello"},
      {start + "Content-Length: 5\r\nConnection: content-length\r\n\r\nhello", "content-length: 5", "hello"},
      {start + chunked + "Connection: transfer-encoding\r\n\r\n5;a=b\r\nhello\r\n0\r\n\r\n", "content-length: 5",
       "hello"},
      {start + "Content_Length: 0\r\nContent-Length: 5\r\n\r\nhello", "content-length: 5", "hello"},
  };
  with_gateway([&](Fixture* fixture) -> Task<> {
    const auto service = co_await RawListener::open(any_port());
    fixture->add_instance("order", service->address());
    co_await fixture->start({.routes = {{.path_prefix = "/", .service = "order", .protocol = http::Protocol::kHttp1}}});
    auto client = co_await RawConnection::open(fixture->address);
    auto upstream = std::unique_ptr<RawConnection>();
    for (const Disguise& disguise : disguises) {
      co_await client->send(disguise.request);
      if (!upstream) upstream = co_await service->accept();
      std::string head = co_await upstream->receive_through("\r\n\r\n");
      std::ranges::transform(head, head.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c; });
      EXPECT_EQ(count(head, "\r\ncontent-length:") + count(head, "\r\ntransfer-encoding:"), 1U) << head;
      EXPECT_EQ(count(head, "\r\n" + disguise.framing + "\r\n"), 1U) << head;
      const std::string body = co_await upstream->receive_through(disguise.body);
      EXPECT_EQ(body, disguise.body);
      co_await upstream->send("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
      const auto answer = co_await client->response();
      EXPECT_EQ(answer.head.status, 200);
    }
  });
}

TEST(GatewayAttack, prevents_http2_to_http1_request_smuggling) {
  const std::string injected =
      "x\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\nGET /hidden HTTP/1.1\r\nHost: h\r\n\r\n";
  const std::string method_and_scheme = "\x83\x86";
  const std::string to_h = method_and_scheme + "\x84" + literal_field(":authority", "h");
  const std::vector<std::string> blocks{
      to_h + literal_field("x", injected),
      to_h + literal_field("x: y\r\ntransfer-encoding", "chunked"),
      to_h + literal_field("transfer-encoding", "chunked"),
      to_h + literal_field("content-length", "0"),
      to_h + literal_field("content-length", "5\r\nx: y"),
      to_h + literal_field("connection", "transfer-encoding"),
      to_h + literal_field("x", std::string("nul\0", 4)),
      method_and_scheme + literal_field(":path", "/ HTTP/1.1\r\nx: y") + literal_field(":authority", "h"),
      method_and_scheme + "\x84" + literal_field(":authority", "h\r\nx: y"),
      std::string("\x86\x84") + literal_field(":method", "GET /hidden HTTP/1.1\r\nx: y") +
          literal_field(":authority", "h"),
      to_h + literal_field(":path", "/hidden"),
  };
  with_gateway([&](Fixture* fixture) -> Task<> {
    std::vector<std::string> seen;
    co_await fixture->serve("order", [&](http::Request request) -> Task<http::Response> {
      seen.push_back(request.target);
      EXPECT_EQ(request.target, "/honest") << request.method << " for " << request.authority << ", forwarded for "
                                           << request.headers.get("x-forwarded-for").value_or("nobody");
      co_await request.body.read_all(1000);
      co_return http::text("ok");
    });
    co_await fixture->start({.routes = {{.path_prefix = "/", .service = "order", .protocol = http::Protocol::kHttp1}}});
    for (const std::string& block : blocks) {
      auto raw = co_await RawConnection::open(fixture->address);
      co_await raw->send(std::string(kClientPreface) + frame(FrameType::kSettings, 0, 0) +
                         frame(FrameType::kHeaders, kEndHeadersFlag, 1, block) +
                         frame(FrameType::kData, kEndStreamFlag, 1, "hello") +
                         // The PING is acknowledged after the request has been processed.
                         frame(FrameType::kPing, 0, 0, "12345678"));
      char type = 0;
      while (type != static_cast<char>(FrameType::kPing)) type = co_await raw->receive_frame();
    }
    const Answer honest = co_await fixture->ask("GET", "/honest");
    EXPECT_EQ(honest.status, 200);
    EXPECT_EQ(seen, std::vector<std::string>{"/honest"});
  });
}

// The head is valid on its own, so it is forwarded before the gateway learns that the body is longer.
TEST(GatewayAttack, late_http2_data_beyond_the_content_length_reaches_no_service) {
  const std::string hidden = "GET /hidden HTTP/1.1\r\nHost: h\r\n\r\n";
  for (const std::string body : {"", "hello"}) {
    with_gateway([&](Fixture* fixture) -> Task<> {
      std::vector<std::string> seen;
      Event arrived;
      co_await fixture->serve("order", [&](http::Request request) -> Task<http::Response> {
        seen.push_back(request.target);
        arrived.set();
        co_await request.body.read_all(1000);
        co_return http::text("ok");
      });
      co_await fixture->start(
          {.routes = {{.path_prefix = "/", .service = "order", .protocol = http::Protocol::kHttp1}}});
      const std::string block = "\x83\x86\x84" + literal_field(":authority", "h") +
                                literal_field("content-length", std::to_string(body.size()));
      auto raw = co_await RawConnection::open(fixture->address);
      co_await raw->send(std::string(kClientPreface) + frame(FrameType::kSettings, 0, 0) +
                         frame(FrameType::kHeaders, kEndHeadersFlag, 1, block) + frame(FrameType::kData, 0, 1, body));
      co_await arrived.wait();
      co_await raw->send(frame(FrameType::kData, kEndStreamFlag, 1, hidden) +
                         frame(FrameType::kPing, 0, 0, "12345678"));
      char type = 0;
      while (type != static_cast<char>(FrameType::kPing)) type = co_await raw->receive_frame();
      const Answer honest = co_await fixture->ask("GET", "/honest");
      EXPECT_EQ(honest.status, 200);
      EXPECT_EQ(seen, (std::vector<std::string>{"/", "/honest"}));
    });
  }
}

// All requests share one upstream connection.
TEST(GatewayAttack, stalled_reader_does_not_block_other_clients) {
  // The service keeps writing until the fixture stops.
  std::size_t given = 0;
  with_gateway([&](Fixture* fixture) -> Task<> {
    co_await fixture->serve("order", [&](http::Request request) -> Task<http::Response> {
      if (request.target == "/small") co_return http::text(std::string(100'000, 'x'));
      http::Response response;
      response.body = http::Body(std::make_unique<PatternReader>(std::size_t{1} << 30, 65'536, &given));
      co_return std::move(response);
    });
    co_await fixture->start({.routes = {{.path_prefix = "/", .service = "order"}}});
    std::vector<std::unique_ptr<RawConnection>> slow;
    for (int i = 0; i < 20; ++i) {
      slow.push_back(co_await RawConnection::open(fixture->address));
      co_await slow.back()->send("GET /large HTTP/1.1\r\nHost: h\r\n\r\n");
    }
    // Wait until all buffers between the service and the stalled clients are full.
    std::size_t before = 1;
    while (std::exchange(before, given) != given || given == 0) co_await sleep(50ms);
    for (int i = 0; i < 5; ++i) {
      const Answer answer = co_await fixture->ask("GET", "/small");
      EXPECT_EQ(answer.body.size(), 100'000U);
    }
  });
}

}  // namespace
}  // namespace skerry::platform::gateway
