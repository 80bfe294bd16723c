// SPDX-License-Identifier: Apache-2.0
//
// Deliberately slow clients against a server with default limits, in simulated time. Checks how long each can hold its
// resources, and that merely idle clients are unaffected.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "skerry/http/testing/attack.h"
#include "skerry/sim/simulation.h"

namespace skerry::http {
namespace {

using namespace skerry::http::testing;

struct SlowClient {
  const char* trick;
  /// The limit that cuts the client off, and after how long.
  std::string limit;
  std::chrono::seconds after;
  std::string first;
  std::string every_second;
};

std::vector<SlowClient> slow_clients() {
  const std::string preface = std::string(kClientPreface) + frame(FrameType::kSettings, 0, 0);
  const std::string post = "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 1000000\r\n\r\n";
  const std::string no_window = frame(FrameType::kSettings, 0, 0, big_endian(4, 2) + big_endian(0, 4));
  const std::string get = frame(FrameType::kHeaders, kEndHeadersFlag | kEndStreamFlag, 1, simple_request_block());
  const std::string upload = frame(FrameType::kHeaders, kEndHeadersFlag, 1, simple_request_block());
  return {
      {"says nothing", "header_timeout", 10s, "", ""},
      {"sends a head byte by byte", "header_timeout", 10s, "GET / HTTP/1.1\r\nHost: h\r\nx: ", "x"},
      {"sends a body byte by byte", "min_body_bytes_per_second", 30s, post, "x"},
      {"stops within a body", "body_timeout", 30s, post + "x", ""},
      {"takes no answer", "write_timeout", 30s, "GET / HTTP/1.1\r\nHost: h\r\n\r\n", ""},
      {"asks once", "idle_timeout", 120s, "GET /small HTTP/1.1\r\nHost: h\r\n\r\n", ""},
      {"pings and asks nothing", "idle_timeout", 120s, preface, frame(FrameType::kPing, 0, 0, "12345678")},
      {"sends a body byte by byte over HTTP/2", "min_body_bytes_per_second", 30s, preface + upload,
       frame(FrameType::kData, 0, 1, "x")},
      {"does not end a head over HTTP/2", "stall_timeout", 60s,
       preface + frame(FrameType::kHeaders, 0, 1, simple_request_block()), ""},
      {"gives no window", "stall_timeout", 60s, preface + no_window + get, ""},
      {"gives a window of a byte", "stall_timeout", 60s, preface + no_window + get,
       frame(FrameType::kWindowUpdate, 0, 1, big_endian(1, 4))},
  };
}

/// Runs a server on one host and the test on another.
class LimitsSimulation {
 public:
  void run(std::function<Task<>(net::Address)> test) {
    const sim::Host& server = simulation_.add_host("server", [this](sim::Host& host) { return serve(host); });
    const Result<> outcome = simulation_.run([&] { return test(server.address(80)); });
    EXPECT_TRUE(outcome) << outcome.error().to_string();
  }
  /// How many times each limit was hit.
  std::map<std::string, double> limits() { return counts_by_label(telemetry_.metrics(), "http_server_limits_total"); }

 private:
  Task<> serve(sim::Host& host) {
    const telemetry::AttachTelemetry attached(telemetry_);
    Server server([](Request request) { return answer(std::move(request)); });
    co_await server.listen(host.address(80));
    Event never;
    co_await never.wait();
  }
  static Task<Response> answer(Request request) {
    const std::size_t size = request.target == "/small" ? 1 : 1 << 20;
    co_await request.body.read_all(1 << 20);
    co_return text(std::string(size, 'x'));
  }

  telemetry::Telemetry telemetry_{{.tracing = false, .log = {.target = telemetry::LogTarget::kNone}}};
  sim::Simulation simulation_;
};

TEST(HttpLimitsSimulation, deliberately_slow_clients_time_out) {
  for (const SlowClient& client : slow_clients()) {
    LimitsSimulation simulation;
    simulation.run([&](net::Address server) -> Task<> {
      auto connection = co_await RawConnection::open(server);
      const auto start = steady_now();
      co_await connection->send(client.first);
      while (simulation.limits().empty()) {
        co_await sleep(1s);
        (void)co_await connection->send(client.every_second).result();
      }
      const std::map<std::string, double> expected{{client.limit, 1}};
      EXPECT_EQ(simulation.limits(), expected) << client.trick;
      EXPECT_GE(steady_now() - start, client.after) << client.trick;
      // Streams are only checked periodically.
      EXPECT_LE(steady_now() - start, client.after + 12s) << client.trick;
    });
  }
}

TEST(HttpLimitsSimulation, client_can_send_again_after_cancelling_its_only_request) {
  LimitsSimulation simulation;
  simulation.run([&](net::Address server) -> Task<> {
    auto connection = co_await RawConnection::open(server);
    const std::string request = simple_request_block();
    co_await connection->send(std::string(kClientPreface) + frame(FrameType::kSettings, 0, 0) +
                              frame(FrameType::kHeaders, kEndHeadersFlag, 1, request));
    co_await sleep(1s);
    co_await connection->send(frame(FrameType::kReset, 0, 1, big_endian(8, 4)));
    co_await sleep(100s);
    co_await connection->send(frame(FrameType::kHeaders, kEndHeadersFlag | kEndStreamFlag, 3, request));
    char type = 0;
    while (type != static_cast<char>(FrameType::kHeaders) && type != static_cast<char>(FrameType::kGoaway)) {
      type = co_await connection->receive_frame();
    }
    EXPECT_EQ(type, static_cast<char>(FrameType::kHeaders));
    EXPECT_TRUE(simulation.limits().empty());
  });
}

}  // namespace
}  // namespace skerry::http
