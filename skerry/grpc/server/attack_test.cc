// SPDX-License-Identifier: Apache-2.0
//
// Calls crafted to cost the server more than the client.
#include "skerry/http/testing/attack.h"

#include <map>
#include <vector>

#include "skerry/grpc/compression.h"
#include "skerry/grpc/server/protocols.h"
#include "skerry/grpc/testing/wire_suite.h"
#include "skerry/testing/eventually.h"

namespace skerry::grpc {
namespace {

constexpr const char* kMethods[] = {"Echo", "Expand", "Collect"};

/// Runs a test with isolated metrics; returns how often each limit was hit.
std::map<std::string, double> limits_after(WireBody body) {
  telemetry::Telemetry telemetry({.tracing = false, .log = {.target = telemetry::LogTarget::kNone}});
  Runtime runtime({.workers = 1});
  const Result<> outcome = runtime.run([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(telemetry);
    co_await run_wire_setup(body, {});
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
  return http::testing::counts_by_label(telemetry.metrics(), "http_server_limits_total");
}

TEST(GrpcAttack, rejects_huge_declared_length_before_payload_arrives) {
  const auto limits = limits_after([](WireSetup& setup) -> Task<> {
    for (const auto* method : kMethods) {
      WireAnswer answer =
          co_await exchange_wire(*setup.http2, setup.grpc_request(method, std::string("\0\xff\xff\xff\xff", 5) + "x"));
      EXPECT_EQ(answer.field("grpc-status"), "8") << method;
    }
    EXPECT_EQ(setup.implementation->running(), 0);
  });
  const std::map<std::string, double> expected{{"receive_message_bytes_max", 3}};
  EXPECT_EQ(limits, expected);
}

TEST(GrpcAttack, compression_bomb_stops_inflating_at_limit) {
  // 256 MB of zeros, in some 250 KB.
  std::string bomb;
  append_frame(bomb, true, compress(Compression::kGzip, std::string(std::size_t{256} << 20, '\0')));
  const auto limits = limits_after([&](WireSetup& setup) -> Task<> {
    for (const auto* method : kMethods) {
      http::Request call = setup.grpc_request(method, bomb);
      co_await call.headers.add("grpc-encoding", "gzip");
      WireAnswer answer = co_await exchange_wire(*setup.http2, std::move(call));
      EXPECT_EQ(answer.field("grpc-status"), "8") << method;
    }
  });
  const std::map<std::string, double> expected{{"receive_message_bytes_max", 3}};
  EXPECT_EQ(limits, expected);
}

struct OtherProtocol {
  std::string_view type;
  const char* method;
  std::string_view encoding_field;
  bool has_frames = true;
};

constexpr OtherProtocol kOtherProtocols[] = {
    {"application/grpc-web", "Echo", "grpc-encoding"},
    {"application/grpc-web+json", "Collect", "grpc-encoding"},
    {"application/connect+proto", "Collect", "connect-content-encoding"},
    {"application/connect+json", "Expand", "connect-content-encoding"},
    {"application/proto", "Echo", "content-encoding", false},
    {"application/json", "Echo", "content-encoding", false},
};

http::Request request_in(const OtherProtocol& protocol, const WireSetup& setup, std::string body) {
  http::Request request = setup.grpc_request(protocol.method, std::move(body));
  EXPECT_TRUE(request.headers.set("content-type", protocol.type));
  EXPECT_TRUE(request.headers.add("connect-protocol-version", "1"));
  EXPECT_TRUE(request.headers.add(protocol.encoding_field, "gzip"));
  return request;
}

TEST(GrpcAttack, a_compression_bomb_fails_at_the_limit_in_every_protocol) {
  const std::string bomb = compress(Compression::kGzip, std::string(std::size_t{64} << 20, '\0'));
  const auto limits = limits_after([&](WireSetup& setup) -> Task<> {
    for (const OtherProtocol& protocol : kOtherProtocols) {
      std::string frame;
      append_frame(frame, true, bomb);
      const WireAnswer answer =
          co_await exchange_wire(*setup.http1, request_in(protocol, setup, protocol.has_frames ? frame : bomb));
      EXPECT_TRUE(answer.status == 429 || answer.body.contains("grpc-status: 8") ||
                  answer.body.contains("resource_exhausted"))
          << protocol.type << answer.status << answer.body;
    }
    EXPECT_EQ(setup.implementation->running(), 0);
  });
  const std::map<std::string, double> expected{{"receive_message_bytes_max", std::size(kOtherProtocols)}};
  EXPECT_EQ(limits, expected);
}

TEST(GrpcAttack, highly_compressed_messages_are_inflated_incrementally) {
  constexpr std::size_t kMaxBytes = 1 << 20;
  constexpr int kMessages = 50;
  std::string body;
  const std::string json = R"({"text": ")" + std::string(kMaxBytes - 100, 'x') + "\"}";
  for (int i = 0; i < kMessages; ++i) append_frame(body, true, compress(Compression::kGzip, json));
  ASSERT_LT(body.size(), kMaxBytes);
  const auto implementation = std::make_shared<testing::EchoImplementation>();
  const ServiceDefinition service = ServiceTraits<testing::EchoService>::definition(implementation);
  for (const OtherProtocol& protocol : kOtherProtocols) {
    if (!protocol.has_frames || !protocol.type.ends_with("json")) continue;
    http::Request request;
    request.headers.add_validated(protocol.encoding_field, "gzip");
    const auto call = make_call(parse_content_type(protocol.type), &service.methods()[2], request,
                                {.receive_message_bytes_max = kMaxBytes});
    int messages = 0;
    Deframer deframer(kMaxBytes);
    for (auto frames = call->decode(body); frames && !frames->empty(); frames = call->decode("")) {
      EXPECT_LE(frames->size(), 2 * kMaxBytes);
      deframer.feed(*frames);
      for (auto frame = deframer.next(); frame && *frame; frame = deframer.next()) ++messages;
    }
    EXPECT_EQ(messages, kMessages) << protocol.type;
  }
}

/// A partial message in the body of an unfinished request.
struct HalfMessage {
  std::string_view type;
  const char* method;
  std::string begin;
};

TEST(GrpcAttack, partial_messages_count_as_memory_in_every_protocol) {
  using http::testing::RawConnection;
  constexpr std::size_t kHalfBytes = 500'000;
  const std::string prefix("\0\0\x10\0\0", 5);
  const std::vector<HalfMessage> halves{
      {"application/grpc-web", "Echo", prefix},         {"application/grpc-web", "Collect", prefix},
      {"application/grpc-web+json", "Collect", prefix}, {"application/connect+proto", "Collect", prefix},
      {"application/connect+json", "Collect", prefix},  {"application/proto", "Echo", ""},
      {"application/json", "Echo", "{\"text\": \""},    {"application/json", "Collect", "[{\"text\": \""},
  };
  Server grpc;
  grpc.serve<testing::EchoService>(std::make_shared<testing::EchoImplementation>());
  http::testing::run_attacked(
      [&](http::Request request) { return grpc.handle(std::move(request)); },
      [&](http::testing::Attacked server) -> Task<> {
        double bitten = 0;
        for (const HalfMessage& half : halves) {
          std::vector<std::unique_ptr<RawConnection>> all;
          for (int i = 0; i < 20; ++i) {
            all.push_back(co_await RawConnection::open(server.address));
            co_await all.back()->send(
                fmt::format("POST /skerry.testing.EchoService/{} HTTP/1.1\r\nHost: h\r\n"
                            "Content-Type: {}\r\nContent-Length: 1000000\r\n\r\n{}{}",
                            half.method, half.type, half.begin, std::string(kHalfBytes, 'x')));
          }
          co_await server.until_limit("max_buffered_bytes", bitten + 1);
          all.clear();
          co_await skerry::testing::eventually([&] { return server.server.counters().open_connections == 0; });
          bitten = server.limits().at("max_buffered_bytes");
        }
      },
      {.max_buffered_bytes = 4 * kHalfBytes});
}

TEST(GrpcAttack, rejects_metadata_flood_before_call_starts) {
  const auto limits = limits_after([](WireSetup& setup) -> Task<> {
    http::Request many = setup.grpc_request("Echo", echo_frame("m"));
    for (int i = 0; i < 1100; ++i) co_await many.headers.add("a", "b");
    WireAnswer answer = co_await exchange_wire(*setup.http2, std::move(many));
    EXPECT_EQ(answer.status, 431);
    http::Request large = setup.grpc_request("Echo", echo_frame("m"));
    for (int i = 0; i < 20; ++i) co_await large.headers.add("x-filler-bin", std::string(4000, 'A'));
    answer = co_await exchange_wire(*setup.http2, std::move(large));
    EXPECT_EQ(answer.status, 431);
    EXPECT_EQ(setup.implementation->started(), 0);
  });
  const std::map<std::string, double> expected{{"max_header_fields", 1}, {"max_header_list_bytes", 1}};
  EXPECT_EQ(limits, expected);
}

TEST(GrpcAttack, malformed_frames_fail_only_their_call) {
  const std::vector<std::string> bodies{
      std::string("\2\0\0\0\0", 5),                       // an unknown flag
      std::string("\x80\0\0\0\0", 5),                     // gRPC-Web's trailers
      std::string("\1\0\0\0\1x", 6),                      // compressed, but with no encoding
      std::string("\0\0\0\0", 4),                         // half a prefix
      std::string("\0\0\0\0\x09short", 10),               // half a message
      echo_frame("m") + std::string("\0\0\0\0\1\xff", 6)  // an unparsable message
  };
  limits_after([&](WireSetup& setup) -> Task<> {
    for (const std::string& body : bodies) {
      WireAnswer answer = co_await exchange_wire(*setup.http2, setup.grpc_request("Collect", body));
      EXPECT_EQ(answer.field("grpc-status"), "13");
    }
    WireAnswer honest = co_await exchange_wire(*setup.http2, setup.grpc_request("Collect", echo_frame("m")));
    EXPECT_EQ(honest.field("grpc-status"), "0");
  });
}

TEST(GrpcAttack, empty_messages_are_consumed_incrementally) {
  std::string flood;
  for (int i = 0; i < 100'000; ++i) append_frame(flood, false, "");
  limits_after([&](WireSetup& setup) -> Task<> {
    WireAnswer answer = co_await exchange_wire(*setup.http2, setup.grpc_request("Collect", flood));
    EXPECT_EQ(answer.field("grpc-status"), "0");
  });
}

}  // namespace
}  // namespace skerry::grpc
