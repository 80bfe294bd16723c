// SPDX-License-Identifier: Apache-2.0
//
// Requests that exceed server limits: each is rejected appropriately and counted in the metrics under the
// limit's name.
#include <sys/resource.h>

#include <vector>

#include "skerry/async/race.h"
#include "skerry/http/compress.h"
#include "skerry/http/internal/content_coding.h"
#include "skerry/http/middleware.h"
#include "skerry/http/testing/attack.h"
#include "skerry/http/testing/simulated.h"

namespace skerry::http {
namespace {

using namespace skerry::http::testing;

struct Excess {
  std::string limit;
  int status;
  std::string bytes;
};

std::string repeated(const std::string& part, int times) {
  std::string all;
  for (int i = 0; i < times; ++i) all += part;
  return all;
}

// Each case exceeds a default limit, or a timeout set by the test.
std::vector<Excess> excesses() {
  const std::string post = "POST / HTTP/1.1\r\nHost: h\r\n";
  const std::string chunked = post + "Transfer-Encoding: chunked\r\nTrailer: x-sum\r\n\r\n";
  return {
      {"max_start_line_bytes", 414, "GET /" + std::string(9000, 'a')},
      {"max_head_bytes", 431, "GET / HTTP/1.1\r\nHost: h\r\n" + repeated("x: " + std::string(4000, 'a') + "\r\n", 9)},
      {"max_fields", 431, "GET / HTTP/1.1\r\nHost: h\r\n" + repeated("a:\r\n", 200)},
      {"max_body_bytes", 413, post + "Content-Length: 10000000000\r\n\r\n"},
      {"max_body_bytes", 413, chunked + "FFFFFFFFFFFFFFF\r\n"},
      {"max_chunk_line_bytes", 400, chunked + "1;" + std::string(2000, 'a')},
      {"max_chunk_extension_bytes", 400, chunked + repeated("1;" + std::string(1000, 'a') + "\r\nx\r\n", 9)},
      {"max_trailer_bytes", 431, chunked + "0\r\nx-sum: " + std::string(9000, 'a')},
      {"max_trailer_fields", 431, chunked + "0\r\n" + repeated("x-sum: 1\r\n", 40)},
      {"header_timeout", 408, "GET / HTTP/1.1\r\nHo"},
      {"body_timeout", 408, post + "Content-Length: 10\r\n\r\n123"},
  };
}

/// Like run_attacked, in simulated time: a pause of the process cannot make a short timeout expire.
void simulate_excess(Handler handler, Attack body, const ServerOptions& options) {
  run_simulated([&] { return serve_attacked(std::move(handler), options, std::move(body)); });
}

TEST(AttackLimits, oversized_or_slow_requests_are_rejected_and_counted_by_limit) {
  simulate_excess(count_body,
                  [](Attacked server) -> Task<> {
                    for (const Excess& excess : excesses()) {
                      const std::map<std::string, double> before = server.limits();
                      auto connection = co_await RawConnection::open(server.address);
                      co_await connection->send(excess.bytes);
                      const auto answer = co_await connection->response();
                      EXPECT_EQ(answer.head.status, excess.status) << excess.limit;
                      EXPECT_FALSE(answer.keep_alive) << excess.limit;
                      const std::string rest = co_await connection->receive_to_end();
                      EXPECT_EQ(rest, "") << excess.limit;
                      std::map<std::string, double> expected = before;
                      expected[excess.limit] += 1;
                      EXPECT_EQ(server.limits(), expected) << excess.limit;
                    }
                  },
                  {.header_timeout = 50ms, .body_timeout = 50ms});
}

Task<> send_now_and_then(RawConnection* connection, std::string bytes) {
  while (true) {
    co_await connection->send(bytes);
    co_await sleep(1ms);
  }
}

TEST(AttackLimits, trickled_body_times_out_on_both_protocols) {
  const std::string http1 = "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 1000000\r\n\r\n";
  const std::string http2 = std::string(kClientPreface) + frame(FrameType::kSettings, 0, 0) +
                            frame(FrameType::kHeaders, kEndHeadersFlag, 1, simple_request_block());
  const std::pair<std::string, std::string> slow[] = {{http1, "x"}, {http2, frame(FrameType::kData, 0, 1, "x")}};
  run_attacked(count_body,
               [&](Attacked server) -> Task<> {
                 double refused = 0;
                 for (const auto& [head, piece] : slow) {
                   auto connection = co_await RawConnection::open(server.address);
                   co_await connection->send(head);
                   // The connection may end while the client is still sending.
                   (void)co_await race(send_now_and_then(connection.get(), piece),
                                       server.until_limit("min_body_bytes_per_second", ++refused))
                       .result();
                   EXPECT_EQ(server.limits().at("min_body_bytes_per_second"), refused);
                 }
                 const std::map<std::string, std::uint64_t> expected{{"408", 2}};
                 co_await eventually([&] { return answers_by_status(server.metrics) == expected; });
               },
               {.body_timeout = 500ms, .min_body_bytes_per_second = 1'000'000});
}

TEST(AttackLimits, excess_and_idle_connections_are_closed_and_counted) {
  simulate_excess(count_body,
                  [](Attacked server) -> Task<> {
                    auto idle = co_await RawConnection::open(server.address);
                    co_await idle->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
                    const auto answer = co_await idle->response();
                    EXPECT_TRUE(answer.keep_alive);
                    auto refused = co_await RawConnection::open(server.address);
                    (void)co_await refused->receive_to_end();
                    (void)co_await idle->receive_to_end();
                    const std::map<std::string, double> expected{{"idle_timeout", 1}, {"max_connections", 1}};
                    EXPECT_EQ(server.limits(), expected);
                  },
                  {.max_connections = 1, .idle_timeout = 50ms});
}

TEST(AttackLimits, connections_up_to_the_limit_leave_descriptors_for_others) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  rlimit few = before;
  few.rlim_cur = 100;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &few), 0);
  run_attacked(count_body,
               [](Attacked server) -> Task<> {
                 std::vector<std::unique_ptr<RawConnection>> all;
                 for (int i = 0; i < 100; ++i) all.push_back(co_await RawConnection::open(server.address));
                 co_await eventually([&] { return server.server.counters().open_connections == 100; });
               },
               {.max_connections = 200});
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
}

/// Lowers the hard limit, which cannot be undone. Of 128 descriptors, 32 are in reserve, and 48 connections get the
/// rest.
[[noreturn]] void connect_with_few_descriptors() {
  const rlimit few{.rlim_cur = 128, .rlim_max = 128};
  EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &few), 0);
  run_attacked(count_body,
               [](Attacked server) -> Task<> {
                 std::vector<std::unique_ptr<RawConnection>> all;
                 for (int i = 0; i < 50; ++i) all.push_back(co_await RawConnection::open(server.address));
                 co_await eventually([&] { return server.server.counters().refused_connections == 2; });
                 EXPECT_EQ(server.server.counters().open_connections, 48U);
               },
               {});
  std::_Exit(::testing::Test::HasFailure() ? 1 : 0);
}

TEST(AttackLimits, a_low_hard_limit_of_descriptors_refuses_clients_before_it_is_reached) {
  EXPECT_EXIT(connect_with_few_descriptors(), ::testing::ExitedWithCode(0), "");
}

TEST(AttackLimits, a_slow_reader_is_cut_off_and_counted) {
  const Handler large = [](Request) -> Task<Response> { co_return text(std::string(32 << 20, 'x')); };
  run_attacked(large,
               [](Attacked server) -> Task<> {
                 auto connection = co_await RawConnection::open(server.address);
                 co_await connection->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
                 co_await server.until_limit("write_timeout");
                 EXPECT_EQ(server.server.counters().open_connections, 0U);
               },
               {.write_timeout = 30ms});
}

TEST(AttackLimits, rejects_compression_bomb_early) {
  // 32 MB of zeros in some 32 KB.
  std::string bomb;
  const std::unique_ptr<internal::Encoder> encoder = internal::make_encoder(internal::ContentCoding::kGzip);
  encoder->write(std::string(32 << 20, '\0'), internal::Encoder::Then::kFinish, bomb);
  run_attacked(wrap(decompress(1 << 20), count_body), [&](Attacked server) -> Task<> {
    auto connection = co_await RawConnection::open(server.address);
    co_await connection->send("POST / HTTP/1.1\r\nHost: h\r\nContent-Encoding: gzip\r\nContent-Length: " +
                              std::to_string(bomb.size()) + "\r\n\r\n" + bomb);
    const auto answer = co_await connection->response();
    EXPECT_EQ(answer.head.status, 413);
    const std::map<std::string, double> expected{{"decompress", 1}};
    EXPECT_EQ(server.limits(), expected);
  });
}

TEST(AttackLimits, route_limit_is_counted_regardless_of_responder) {
  const Middleware own = map_errors([](const Error&) { return text("no", 418); });
  run_attacked(wrap(own, wrap(limit_body(10), count_body)), [](Attacked server) -> Task<> {
    auto connection = co_await RawConnection::open(server.address);
    co_await connection->send("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 11\r\n\r\n12345678901");
    const auto answer = co_await connection->response();
    EXPECT_EQ(answer.head.status, 418);
    const std::map<std::string, double> expected{{"limit_body", 1}};
    EXPECT_EQ(server.limits(), expected);
  });
}

}  // namespace
}  // namespace skerry::http
