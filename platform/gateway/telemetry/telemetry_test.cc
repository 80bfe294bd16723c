// SPDX-License-Identifier: Apache-2.0
//
// Request telemetry: a single trace from client through gateway to service, and counters.
#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/telemetry/span_data.h"
#include "skerry/telemetry/testing/lasting_series.h"
#include "skerry/testing/eventually.h"

namespace skerry::platform::gateway {
namespace {

using http::testing::RawConnection;
using skerry::testing::eventually;
using telemetry::SpanData;
using telemetry::SpanKind;
using namespace std::chrono_literals;

constexpr std::string_view kParentTrace = "4bf92f3577b34da6a3ce929d0e0e4736";
constexpr std::string_view kParentHeader = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

/// Echoes the request headers.
Task<http::Response> echo_fields(http::Request request) {
  http::Response response = http::text("");
  for (const char* name : {"traceparent", "tracestate", "baggage", "x-request-id"}) {
    co_await response.headers.set(std::string("got-") + name, request.headers.get(name).value_or("none"));
  }
  co_return std::move(response);
}

std::string attribute_of(const SpanData& span, std::string_view key) {
  for (const auto& attribute : span.attributes) {
    if (attribute.key != key) continue;
    if (const auto* text = std::get_if<std::string>(&attribute.value)) return *text;
    if (const auto* number = std::get_if<std::int64_t>(&attribute.value)) return std::to_string(*number);
  }
  return "";
}

using SpanCondition = std::function<bool(const SpanData&)>;

/// Dequeues spans until one matches.
Task<std::unique_ptr<SpanData>> finished_span(Fixture* fixture, SpanCondition fits) {
  while (true) {
    for (std::unique_ptr<SpanData>& span : fixture->telemetry.spans().drain(1000)) {
      if (fits(*span)) co_return std::move(span);
    }
    co_await sleep(1ms);
  }
}

class GatewayTelemetry : public ::testing::TestWithParam<Protocols> {};

INSTANTIATE_TEST_SUITE_P(Protocols, GatewayTelemetry, ::testing::ValuesIn(all_protocols()), protocols_name);

TEST_P(GatewayTelemetry, propagates_client_trace_to_service) {
  with_gateway([protocols = GetParam()](Fixture* fixture) -> Task<> {
    // The service has separate telemetry, as if it ran in another process.
    telemetry::Telemetry elsewhere({.service = "order", .tracing = false});
    {
      const telemetry::AttachTelemetry attached(elsewhere);
      co_await fixture->serve("order", echo_fields);
    }
    co_await fixture->start({.routes = {{.path_prefix = "/api", .service = "order", .protocol = protocols.out}}});
    http::Client client({.protocol = protocols.in});
    http::Request request = fixture->request("GET", "/api/orders/1");
    co_await request.headers.add("x-request-id", "given-1");
    // Sent unchanged, because the test client has no span.
    co_await request.headers.add("traceparent", kParentHeader);
    co_await request.headers.add("tracestate", "vendor=1");
    Answer answer;
    {
      const telemetry::AttachTelemetry none(telemetry::Telemetry::none());
      answer = co_await fixture->ask(&client, std::move(request));
    }
    EXPECT_EQ(answer.header("x-trace-id"), kParentTrace);
    EXPECT_EQ(answer.header("x-request-id"), "given-1");
    EXPECT_EQ(answer.header("got-x-request-id"), "given-1");
    EXPECT_EQ(answer.header("got-tracestate"), "vendor=1");
    const auto sent = telemetry::parse_traceparent(answer.header("got-traceparent"));
    EXPECT_TRUE(sent.has_value()) << answer.header("got-traceparent");
    std::vector<std::unique_ptr<SpanData>> spans;
    co_await eventually([&] {
      for (auto& span : fixture->telemetry.spans().drain(100)) spans.push_back(std::move(span));
      return spans.size() >= 2;
    });
    const auto of_kind = [&](SpanKind kind) {
      return std::ranges::find_if(spans, [&](const auto& span) { return span->kind == kind; });
    };
    const auto server = of_kind(SpanKind::kServer);
    const auto out = of_kind(SpanKind::kClient);
    if (server == spans.end() || out == spans.end() || !sent) co_await Error::internal("spans are missing");
    EXPECT_EQ((*server)->name, "GET /api");
    EXPECT_EQ((*server)->context.trace_id.to_hex(), kParentTrace);
    EXPECT_TRUE((*server)->parent_remote);
    EXPECT_EQ(attribute_of(**server, "http.response.status_code"), "200");
    EXPECT_EQ((*out)->parent_id, (*server)->context.span_id);
    EXPECT_EQ(attribute_of(**out, "server.address"), "order");
    EXPECT_EQ(sent->span_id, (*out)->context.span_id);
    EXPECT_EQ(sent->trace_id, (*server)->context.trace_id);
  });
}

TEST_P(GatewayTelemetry, believes_a_sampling_threshold_only_from_a_proxy_that_is_trusted_with_it) {
  const std::pair<std::string, std::string> cases[] = {
      {"", "a=th:1,ot=rv:1"},
      {"trusted_proxies: [127.0.0.1]", "a=th:1,ot=rv:1"},
      {"trusted_proxies: [192.0.2.1]\ntrusted_headers: [tracestate]", ""},
      {"trusted_proxies: [127.0.0.1]\ntrusted_headers: [tracestate]", "a=th:1,ot=th:ff;rv:1; th:f"}};
  for (const auto& one : cases) {
    with_gateway([&](Fixture* fixture) -> Task<> {
      co_await fixture->serve("order", echo_fields);
      co_await fixture->start_yaml(one.first + "\nroutes: [{path: /api, service: order}]");
      http::Client client({.protocol = GetParam().in});
      for (const char* type : {"text/plain", "application/grpc"}) {
        http::Request request = fixture->request("POST", "/api");
        co_await request.headers.add("content-type", type);
        co_await request.headers.add("traceparent", kParentHeader);
        co_await request.headers.add("tracestate", "a=th:1, ot=th:ff;rv:1; th:f");
        const telemetry::AttachTelemetry none(telemetry::Telemetry::none());
        const Answer answer = co_await fixture->ask(&client, std::move(request));
        EXPECT_EQ(answer.header("got-tracestate"), one.second.empty() ? "none" : one.second) << one.first;
        const auto own = co_await finished_span(fixture, [](const SpanData& span) { return span.name == "POST /api"; });
        EXPECT_EQ(own->context.state.header(), one.second) << one.first;
      }
    });
  }
}

TEST_P(GatewayTelemetry, passes_baggage_on_only_from_a_proxy_that_is_trusted_with_it) {
  const std::pair<std::string, std::string> cases[] = {
      {"", "none"},
      {"trusted_proxies: [127.0.0.1]", "none"},
      {"trusted_proxies: [192.0.2.1]\ntrusted_headers: [baggage]", "none"},
      {"trusted_proxies: [127.0.0.1]\ntrusted_headers: [baggage]", "tenant=blue"}};
  for (const auto& one : cases) {
    with_gateway([&](Fixture* fixture) -> Task<> {
      co_await fixture->serve("order", echo_fields);
      co_await fixture->start_yaml(one.first + "\nroutes: [{path: /api, service: order}]");
      http::Client client({.protocol = GetParam().in});
      for (const char* type : {"text/plain", "application/grpc"}) {
        http::Request request = fixture->request("POST", "/api");
        co_await request.headers.add("content-type", type);
        co_await request.headers.add("baggage", "tenant=blue");
        const Answer answer = co_await fixture->ask(&client, std::move(request));
        EXPECT_EQ(answer.header("got-baggage"), one.second) << one.first << ' ' << type;
      }
    });
  }
}

TEST(GatewayRecords, returns_trace_id_even_for_malformed_requests) {
  with_gateway([](Fixture* fixture) -> Task<> {
    co_await fixture->serve("order", echo_fields);
    GatewayOptions options{.routes = {{.path_prefix = "/api", .methods = {"GET"}, .service = "order"}}};
    options.server.max_body_bytes = 10;
    co_await fixture->start(std::move(options));
    for (const char* bytes :
         {"GET /api HTTP/1.1\r\nhost: h\r\n\r\n", "GET /nothing HTTP/1.1\r\nhost: h\r\n\r\n",
          "PUT /api HTTP/1.1\r\nhost: h\r\n\r\n", "GET /a/../b HTTP/1.1\r\nhost: h\r\n\r\n", "nonsense\r\n\r\n",
          "GET / HTTP/1.1\r\n\r\n", "POST /api HTTP/1.1\r\nhost: h\r\ncontent-length: 11\r\n\r\n"}) {
      std::unique_ptr<RawConnection> raw = co_await RawConnection::open(fixture->address);
      co_await raw->send(bytes);
      const auto response = co_await raw->response();
      const std::string id(response.head.headers.get("x-trace-id").value_or(""));
      EXPECT_EQ(id.size(), 32U) << bytes;
      if (response.head.status != 200) EXPECT_NE(response.body.find(id), std::string::npos) << response.body;
    }
  });
}

TEST(GatewayRecords, ends_the_series_of_a_removed_route_until_it_returns) {
  with_gateway([](Fixture* fixture) -> Task<> {
    co_await fixture->serve("order", echo_fields);
    co_await fixture->serve("preview", echo_fields);
    const std::vector<Route> routes{{.path_prefix = "/api", .service = "order"},
                                    {.path_prefix = "/preview", .service = "preview"}};
    co_await fixture->start({.routes = routes});
    for (const char* target : {"/preview", "/api"}) EXPECT_EQ((co_await fixture->ask("GET", target)).status, 200);
    co_await fixture->gateway->set_routes({routes[0]});
    const std::string without = telemetry::lasting_series(fixture->telemetry.metrics());
    EXPECT_FALSE(without.contains("route=\"/preview\"") || without.contains("service=\"preview\"")) << without;
    EXPECT_TRUE(without.contains("gateway_requests_total{route=\"/api\"")) << without;
    co_await fixture->gateway->set_routes(routes);
    const std::string with = telemetry::lasting_series(fixture->telemetry.metrics());
    EXPECT_TRUE(with.contains("http_route=\"/preview\"") && with.contains("service=\"preview\"")) << with;
  });
}

TEST(GatewayRecords, marks_the_span_of_a_service_that_failed) {
  with_gateway([](Fixture* fixture) -> Task<> {
    fixture->announce("gone");
    co_await fixture->start({.routes = {{.path_prefix = "/api", .service = "gone"}}});
    const Answer answer = co_await fixture->ask("GET", "/api");
    EXPECT_EQ(answer.status, 503);
    const std::unique_ptr<SpanData> out = co_await finished_span(
        fixture, [](const SpanData& span) { return attribute_of(span, "server.address") == "gone"; });
    EXPECT_EQ(out->kind, SpanKind::kClient);
    EXPECT_EQ(out->context.trace_id.to_hex(), answer.header("x-trace-id"));
    EXPECT_EQ(out->status.code, telemetry::SpanStatusCode::kError);
  });
}

TEST(GatewayRecords, has_a_span_for_a_grpc_call_too) {
  with_gateway([](Fixture* fixture) -> Task<> {
    fixture->announce("gone");
    co_await fixture->start({.routes = {{.path_prefix = "/pkg.Service", .service = "gone"}}});
    http::Client client({.protocol = http::Protocol::kHttp2});
    http::Request call = fixture->request("POST", "/pkg.Service/Method");
    co_await call.headers.add("content-type", "application/grpc");
    co_await call.headers.add("te", "trailers");
    co_await call.headers.add("traceparent", kParentHeader);
    Answer answer;
    {
      const telemetry::AttachTelemetry none(telemetry::Telemetry::none());
      answer = co_await fixture->ask(&client, std::move(call));
    }
    EXPECT_EQ(answer.status, 200);
    EXPECT_EQ(answer.trailers.get("grpc-status"), "14");
    EXPECT_EQ(answer.header("x-trace-id"), kParentTrace);
    const auto span =
        co_await finished_span(fixture, [](const SpanData& span) { return span.name == "POST /pkg.Service"; });
    EXPECT_EQ(span->kind, SpanKind::kServer);
    EXPECT_EQ(span->context.trace_id.to_hex(), kParentTrace);
    EXPECT_EQ(span->status.code, telemetry::SpanStatusCode::kError);
  });
}

TEST(GatewayRecords, counts_by_route_and_status) {
  with_gateway([](Fixture* fixture) -> Task<> {
    co_await fixture->serve("order", echo_fields);
    co_await fixture->start({.routes = {{.path_prefix = "/api", .service = "order"}}});
    for (const char* target : {"/api/1", "/api/2", "/nothing"}) (void)co_await fixture->ask("GET", target);
    const std::string text = fixture->telemetry.metrics().text();
    for (const char* line : {"gateway_requests_total{route=\"/api\",status=\"200\"} 2",
                             "gateway_requests_total{route=\"none\",status=\"404\"} 1",
                             "gateway_upstream_seconds_count{service=\"order\"} 2"}) {
      EXPECT_NE(text.find(line), std::string::npos) << line << " is not in\n" << text;
    }
    co_await eventually(
        [&] { return fixture->telemetry.metrics().text().find("gateway_requests_in_flight 0") != std::string::npos; });
  });
}

}  // namespace
}  // namespace skerry::platform::gateway
