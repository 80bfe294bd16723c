// SPDX-License-Identifier: Apache-2.0
//
// The limits on connections, headers and bodies: each is a setting, and a client cannot opt out of one.
#include "platform/gateway/testing/protection_fixture.h"
#include "skerry/async/sleep.h"
#include "skerry/grpc/framing.h"

namespace skerry::platform::gateway {
namespace bounds_test {

using namespace std::chrono_literals;

Task<http::Response> endless_events(http::Request) {
  co_return http::Response::stream(200, {}, [](http::BodyWriter body) -> Task<> {
    co_await body.write("data: 1\n\n");
    co_await sleep(24h);
  });
}

/// Sends the chunks without a length, and returns the status, with the gRPC status if there is one.
Task<std::string> upload_as_grpc(Fixture* f, std::string method, std::string target, std::vector<std::string> chunks,
                                 http::Protocol protocol = http::Protocol::kHttp2) {
  http::Client client({.protocol = protocol});
  http::RequestHead head = f->head(std::move(method), std::move(target));
  head.headers.add_validated("content-type", "application/grpc");
  http::Exchange exchange = co_await client.open(std::move(head));
  for (std::string& chunk : chunks) {
    co_await sleep(10ms);
    (void)co_await exchange.write(std::move(chunk)).result();
  }
  (void)co_await exchange.finish({}).result();
  const http::ResponseHead response = co_await exchange.head();
  if (response.headers.get("content-type") != "application/grpc") co_return std::to_string(response.status);
  while (co_await exchange.read()) {
  }
  co_return fmt::format(
      "grpc {}", response.headers.get("grpc-status").value_or(exchange.trailers().get("grpc-status").value_or("")));
}

std::string message_of(std::size_t bytes) {
  std::string frame;
  grpc::append_frame(frame, false, std::string(bytes, 'x'));
  return frame;
}

Task<http::Response> read_after_a_pause(http::Request request) {
  co_await sleep(40s);
  const std::string body = co_await request.body.read_all(kMaxFixtureBodyBytes);
  co_return http::text(std::to_string(body.size()));
}

TEST(GatewayBounds, the_idle_timeout_decides_how_long_an_upstream_may_pause_an_upload) {
  with_simulated_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("app", read_after_a_pause);
    co_await f->start_yaml(R"(
defaults: {service: app, protocol: http1}
routes: [{path: /patient}, {path: /strict, timeouts: {idle: 35s}}])");
    http::Client client({.protocol = http::Protocol::kHttp2});
    for (const auto& [path, status] : {std::pair("/patient", 200), {"/strict", 504}})
      EXPECT_EQ((co_await Fixture::ask(&client, f->request("PUT", path, std::string(2 << 20, 'x')))).status, status);
  });
}

TEST(GatewayBounds, claiming_to_be_grpc_does_not_lift_the_body_limit) {
  with_simulated_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("app", echo_request_line);
    co_await f->serve("old", echo_request_line);
    co_await f->start_yaml(R"(
max_body_bytes: 1000
routes:
- {path_prefix: /, service: app}
- {path_prefix: /old, service: old, protocol: http1}
- {path_prefix: /files, service: app, grpc: false})");
    const std::vector<std::string> stream(3, message_of(1000));
    const std::vector<std::string> split{message_of(0) + message_of(9).substr(0, 3), message_of(9).substr(3)};
    EXPECT_EQ(co_await upload_as_grpc(f, "POST", "/a.A/Do", stream), "200");
    EXPECT_EQ(co_await upload_as_grpc(f, "POST", "/a.A/Do", split), "200");
    EXPECT_EQ(co_await upload_as_grpc(f, "POST", "/a.A/Do", std::vector(1, message_of(1001))), "grpc 8");
    EXPECT_EQ(co_await upload_as_grpc(f, "POST", "/a.A/Do", std::vector(3, std::string(900, 'x'))), "grpc 3");
    EXPECT_EQ(co_await upload_as_grpc(f, "POST", "/a.A/Do", std::vector(1, message_of(9).substr(0, 8))), "grpc 3");
    EXPECT_EQ(co_await upload_as_grpc(f, "POST", "/upload", stream), "grpc 8");
    EXPECT_EQ(co_await upload_as_grpc(f, "POST", "/old/Do", stream), "grpc 8");
    EXPECT_EQ(co_await upload_as_grpc(f, "PUT", "/a.A/Do", stream), "413");
    EXPECT_EQ(co_await upload_as_grpc(f, "POST", "/files/a", stream), "413");
  });
}

TEST(GatewayBounds, claiming_to_be_grpc_does_not_lift_the_timeouts) {
  with_simulated_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("slow", [](http::Request) -> Task<http::Response> {
      co_await sleep(1min);
      co_return http::text("late");
    });
    co_await f->serve("events", endless_events);
    co_await f->start_yaml("routes: [{path_prefix: /, service: slow}, {path_prefix: /events, service: events}]");
    EXPECT_EQ(co_await upload_as_grpc(f, "POST", "/a.A/Do", {}), "200");
    EXPECT_EQ(co_await upload_as_grpc(f, "PUT", "/a.A/Do", {}), "504");
    EXPECT_EQ(co_await upload_as_grpc(f, "POST", "/a.A/Do", {}, http::Protocol::kHttp1), "504");
    http::Client client({.protocol = http::Protocol::kHttp2});
    http::Request call = f->request("POST", "/events/Do");
    call.headers.add_validated("content-type", "application/grpc");
    EXPECT_FALSE(co_await Fixture::ask(&client, std::move(call)).result()) << "the response is not gRPC, and silent";
  });
}

TEST(GatewayBounds, open_streams_do_not_block_a_service_by_default) {
  with_simulated_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("app", endless_events);
    co_await f->start_yaml("routes: [{path: /, service: app, protocol: http1}]");
    http::Client client({.protocol = http::Protocol::kHttp2});
    std::vector<http::Response> streams;
    for (int i = 0; i < 70; ++i) streams.push_back(co_await client.send(f->request("GET", "/")));
    EXPECT_EQ(streams.back().status, 200);
  });
}

Task<> expect_full_pool(Fixture* f, http::Client* client) {
  const Answer answer = co_await Fixture::ask(client, f->request("GET", "/"));
  EXPECT_EQ(answer.status, 503);
  EXPECT_TRUE(has_text(answer.body, "no free connection"));
}

TEST(GatewayBounds, a_full_pool_is_reported_as_such_and_does_not_count_against_the_instance) {
  with_simulated_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("app", endless_events);
    co_await f->start_yaml(R"(
max_connections_per_instance: 1
max_waiting_requests: 1
routes: [{path: /, service: app, protocol: http1, deadline_ms: 1000, circuit_breaker: {min_requests: 2}}])");
    http::Client client({.protocol = http::Protocol::kHttp2});
    std::optional<http::Response> stream = co_await client.send(f->request("GET", "/"));
    for (int i = 0; i < 3; ++i) co_await expect_full_pool(f, &client);
    EXPECT_TRUE(has_text(state_of(f, "timeouts", "app"), "raise gateway.max_connections_per_instance"));
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go(expect_full_pool, f, &client);
      co_await expect_full_pool(f, &client);
    });
    const std::string metrics = f->telemetry.metrics().text();
    EXPECT_TRUE(has_text(metrics, R"(http_server_limits_total{limit="max_connections_per_instance"} 4)"));
    EXPECT_TRUE(has_text(metrics, R"(http_server_limits_total{limit="max_waiting_requests"} 1)"));
    stream.reset();
    EXPECT_EQ((co_await client.send(f->request("GET", "/"))).status, 200);
  });
}

TEST(GatewayBounds, the_header_limits_are_settings) {
  for (const bool is_raised : {false, true}) {
    with_simulated_gateway([&](Fixture* f) -> Task<> {
      const std::string large(70'000, 'x');
      co_await f->serve("app", [&](http::Request) -> Task<http::Response> {
        http::Response response(200);
        response.headers.add_validated("x-large", large);
        co_return std::move(response);
      });
      const char* limits = "max_header_bytes: 80KiB\nmax_request_line_bytes: 16KiB\nmax_response_header_bytes: 80KiB\n";
      co_await f->start_yaml(std::string(is_raised ? limits : "") + R"(
routes:
- {path: /, respond: {body: ok}}
- {path: /app, service: app, protocol: http1, response_headers: {remove: [x-large]}})");
      EXPECT_EQ((co_await f->get("/", {{"x-large", large}})).status, is_raised ? 200 : 431);
      EXPECT_EQ((co_await f->get("/?" + large.substr(0, 10'000))).status, is_raised ? 200 : 414);
      EXPECT_EQ((co_await f->get("/app")).status, is_raised ? 200 : 502);
    });
  }
}

TEST(GatewayBounds, the_number_of_headers_is_a_setting) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->start_yaml("{max_header_count: 200, routes: [{path: /, respond: {body: ok}}]}");
    for (const int count : {150, 250}) {
      http::Request request = f->request("GET", "/");
      for (int i = 0; i < count; ++i) request.headers.add_validated(fmt::format("x-{}", i), "1");
      EXPECT_EQ((co_await Fixture::ask(&f->client, std::move(request))).status, count < 200 ? 200 : 431);
    }
  });
}

TEST(GatewayBounds, the_listeners_limits_are_settings) {
  with_gateway([](Fixture* f) -> Task<> {
    const GatewayOptions options = co_await f->options_of(
        "{max_connections: 1, max_concurrent_streams: 2, max_buffered_bytes: 3KiB, header_timeout: 4s, body_timeout: "
        "5s, "
        "min_body_bytes_per_second: 6, write_timeout: 7s, max_connections_per_url: 8}");
    const http::ServerOptions& server = options.server;
    EXPECT_EQ(fmt::format("{} {} {} {} {} {} {} {}", server.max_connections, server.http2.max_concurrent_streams,
                          server.max_buffered_bytes, server.header_timeout.count(), server.body_timeout.count(),
                          server.min_body_bytes_per_second, server.write_timeout.count(),
                          options.limits.max_connections_per_url),
              "1 2 3072 4000 5000 6 7000 8");
  });
  EXPECT_TRUE(has_text(refusal_of("max_connections: 0"), "expected 1 to"));
}

}  // namespace bounds_test
}  // namespace skerry::platform::gateway
