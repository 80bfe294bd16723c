// SPDX-License-Identifier: Apache-2.0
//
// Clients that make the server buffer data: total memory across all of them is bounded.

#include <vector>

#include "skerry/http/testing/attack.h"
#include "skerry/http/testing/heap.h"

namespace skerry::http {
namespace {

using namespace skerry::http::testing;

constexpr std::size_t kBudget = 16 << 20;
constexpr std::size_t kAnswerBytes = 1 << 20;
constexpr std::size_t kMaxBodyBytes = 4 << 20;

Task<Response> answer_much(Request request) {
  co_await request.body.read_all(kMaxBodyBytes);
  co_return text(std::string(kAnswerBytes, 'x'));
}

/// What a connection sends before it stalls.
struct Stall {
  const char* trick;
  std::size_t connections;
  std::string bytes;
};

std::string on_ten_streams(const std::function<std::string(std::uint32_t id)>& one) {
  std::string all;
  for (std::uint32_t id = 1; id < 20; id += 2) all += one(id);
  return all;
}

std::vector<Stall> stalls() {
  const std::string preface(kClientPreface);
  const std::string settings = frame(FrameType::kSettings, 0, 0);
  const std::string no_window = frame(FrameType::kSettings, 0, 0, big_endian(4, 2) + big_endian(0, 4));
  const std::string requests = on_ten_streams([](std::uint32_t id) {
    return frame(FrameType::kHeaders, kEndHeadersFlag | kEndStreamFlag, id, simple_request_block());
  });
  // A 100-byte field, then 400 one-byte references to it.
  const std::string repeated_field = std::string("\x40\x01x\x64") + std::string(100, 'v') + std::string(400, '\xbe');
  const std::string heads = on_ten_streams([&](std::uint32_t id) {
    return frame(FrameType::kHeaders, kEndHeadersFlag, id, simple_request_block() + repeated_field);
  });
  const std::string uploads = on_ten_streams([](std::uint32_t id) {
    std::string upload = frame(FrameType::kHeaders, kEndHeadersFlag, id, simple_request_block());
    for (int i = 0; i < 10; ++i) upload += frame(FrameType::kData, 0, id, std::string(16'000, 'x'));
    return upload;
  });
  std::string many = preface + settings;
  for (std::uint32_t id = 1; id < 200; id += 2) {
    many += frame(FrameType::kHeaders, kEndHeadersFlag, id, simple_request_block());
  }
  return {
      {"requests without end, a hundred on each connection", 100, many},
      {"a head without end", 2000, "GET / HTTP/1.1\r\nHost: h\r\nx: " + std::string(30'000, 'x')},
      {"a body without end", 50,
       "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 2000000\r\n\r\n" + std::string(1'000'000, 'x')},
      {"bodies without end on ten streams", 50, preface + settings + uploads},
      {"heads that are larger than their bytes", 50, preface + settings + heads},
      {"answers without a window", 50, preface + no_window + requests},
  };
}

class AttackMemory : public ::testing::TestWithParam<unsigned> {};

INSTANTIATE_TEST_SUITE_P(Workers, AttackMemory, ::testing::Values(1, 3));

TEST_P(AttackMemory, many_connections_that_stall_get_no_more_than_the_budget) {
  const Attack attack = [](Attacked server) -> Task<> {
    const auto kept = [&] { return server.server.counters().buffered_bytes; };
    for (const Stall& stall : stalls()) {
      std::vector<std::unique_ptr<RawConnection>> all;
      const double closed_before = server.limits()["max_buffered_bytes"];
      std::uint64_t most = 0;
      for (std::size_t i = 0; i < stall.connections; ++i) {
        all.push_back(co_await RawConnection::open(server.address));
        // The connection that buffers the most is closed, possibly this one.
        (void)co_await all.back()->send(stall.bytes).result();
        most = std::max(most, kept());
      }
      co_await server.until_limit("max_buffered_bytes", closed_before + 1);
      // Other workers may not have read anything until now.
      most = std::max(most, kept());
      co_await eventually([&] { return kept() <= kBudget; });
      EXPECT_GT(most, kBudget / 2) << stall.trick;
      // Other workers take a moment to make room.
      if (GetParam() == 1) EXPECT_LE(most, kBudget) << stall.trick;
      // Well-behaved clients are still served.
      auto honest = co_await RawConnection::open(server.address);
      co_await honest->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
      const auto answer = co_await honest->response();
      EXPECT_EQ(answer.body.size(), kAnswerBytes) << stall.trick;
      all.clear();
      co_await eventually([&] { return kept() == 0; });
    }
  };
  run_attacked(&answer_much, attack, {.max_buffered_bytes = kBudget}, GetParam());
}

using http::testing::allocated_bytes;

std::vector<std::pair<std::string, std::string>> large_requests() {
  const std::string post = "POST / HTTP/1.1\r\nHost: h\r\n";
  const std::string body(60'000, 'x');
  const std::string trailers = "Trailer: " + std::string(30'000, 'x') + "\r\nTransfer-Encoding: chunked\r\n\r\n";
  // With 5-bit Huffman codes, the decoded text is longer than its encoding.
  std::string block = simple_request_block() + std::string("\x40\x01x\xff\x81\xe9\x03", 7) + std::string(62'720, '\0');
  std::string http2 = std::string(kClientPreface) + frame(FrameType::kSettings, 0, 0);
  http2 += frame(FrameType::kHeaders, kEndStreamFlag, 1, block.substr(0, 16'000));
  for (std::size_t at = 16'000; at < block.size(); at += 16'000) {
    const std::uint8_t flags = at + 16'000 < block.size() ? std::uint8_t{0} : kEndHeadersFlag;
    http2 += frame(FrameType::kContinuation, flags, 1, block.substr(at, 16'000));
  }
  return {{post + "Content-Length: 60001\r\n\r\n" + body, "x"},
          {post + trailers + "EA60\r\n" + body, "\r\n0\r\n\r\n"},
          {http2, frame(FrameType::kPing, 0, 0, "12345678")}};
}

TEST(AttackMemoryIdle, idle_connection_releases_memory_after_large_input) {
  constexpr std::size_t kConnections = 200;
  run_attacked(count_body, [](Attacked server) -> Task<> {
    for (const auto& [most, rest] : large_requests()) {
      std::vector<std::unique_ptr<RawConnection>> all;
      const std::uint64_t seen = server.server.counters().requests + server.server.counters().refused_requests;
      const std::size_t before = allocated_bytes();
      for (std::size_t i = 0; i < kConnections; ++i) {
        all.push_back(co_await RawConnection::open(server.address));
        co_await all.back()->send(most);
        co_await sleep(1ms);
        co_await all.back()->send(rest);
      }
      co_await eventually([&] {
        const ServerCounters now = server.server.counters();
        return now.requests + now.refused_requests == seen + kConnections && now.buffered_bytes == 0;
      });
      // Memory from an earlier round may be freed meanwhile, so usage can drop.
      EXPECT_LT(allocated_bytes(), before + kConnections * 24'000) << most.substr(0, 100);
    }
  });
}

TEST(AttackMemoryPipeline, pipelined_requests_wait_until_earlier_responses_are_read) {
  run_attacked(&answer_much, [](Attacked server) -> Task<> {
    constexpr std::size_t kRequests = 1000;
    auto connection = co_await RawConnection::open(server.address);
    std::string requests;
    for (std::size_t i = 0; i < kRequests; ++i) requests += "GET / HTTP/1.1\r\nHost: h\r\n\r\n";
    co_await connection->send(requests);
    // A few responses fit in the socket buffers.
    co_await eventually([&] { return server.server.counters().buffered_bytes > 0; });
    const std::size_t served = server.server.counters().requests;
    EXPECT_LT(served, kRequests / 10);
    EXPECT_LE(server.server.counters().buffered_bytes, 2 * kAnswerBytes);
    for (std::size_t i = 0; i < served + 5; ++i) {
      const auto answer = co_await connection->response();
      EXPECT_EQ(answer.body.size(), kAnswerBytes);
    }
  });
}

TEST(AttackMemoryPipeline, half_closed_client_receives_full_response) {
  run_attacked(&answer_much, [](Attacked server) -> Task<> {
    auto connection = co_await RawConnection::open(server.address);
    co_await connection->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
    co_await eventually([&] { return server.server.counters().requests == 1; });
    co_await sleep(1ms);
    connection->shutdown_write();
    const auto answer = co_await connection->response();
    EXPECT_EQ(answer.body.size(), kAnswerBytes);
  });
}

}  // namespace
}  // namespace skerry::http
