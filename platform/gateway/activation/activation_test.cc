// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "platform/gateway/delivery_path.h"
#include "platform/gateway/request_gate.h"
#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/testing/eventually.h"

namespace skerry::platform::gateway {
namespace {

using namespace std::chrono_literals;

Task<std::shared_ptr<RequestGate>> start_with_gate(Fixture* fixture, RequestGateOptions options,
                                                   http::Handler handler) {
  const auto gate = std::make_shared<RequestGate>(std::move(options));
  SupervisedServices supervised;
  supervised.gates["risk"] = gate;
  fixture->base.settings.set(std::move(supervised));
  (void)co_await fixture->serve("risk", std::move(handler));
  co_await fixture->start_yaml("routes: [{path_prefix: /, service: risk}]");
  co_return gate;
}

Task<http::Response> serve_after(Event* release) {
  co_await release->wait();
  co_return http::text("served");
}

Task<> expect_answer(Fixture* fixture, int status, std::string part) {
  const Answer answer = co_await fixture->get("/a");
  EXPECT_EQ(answer.status, status) << answer.body;
  EXPECT_TRUE(answer.body.contains(part)) << answer.body;
  EXPECT_EQ(answer.header("retry-after"), status == 503 ? "1" : "");
}

TEST(Activation, requests_wait_for_capacity_and_the_excess_is_refused) {
  with_gateway([](Fixture* fixture) -> Task<> {
    Event release;
    const auto slow = [&release](http::Request) { return serve_after(&release); };
    RequestGateOptions options{.service = "risk", .max_waiting = 3};
    const std::shared_ptr<RequestGate> gate = co_await start_with_gate(fixture, options, slow);
    EXPECT_FALSE(gate->take_sample().is_active);
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 3; ++i) scope.go(expect_answer, fixture, 200, std::string("served"));
      co_await gate->wanted().wait();
      co_await skerry::testing::eventually([&] { return gate->waiting() == 3; });
      co_await expect_answer(fixture, 503, "TOO_MANY_WAITING");
      const auto closed = steady_now();
      gate->set_capacity(2);
      EXPECT_EQ(gate->in_flight(), 2U);
      EXPECT_FALSE(gate->has_requests_from_before(closed));
      EXPECT_TRUE(gate->has_requests_from_before(steady_now() + 1ms));
      (void)gate->take_sample();
      co_await sleep(1ms);
      EXPECT_NEAR(gate->take_sample().concurrency, 3, 1e-6);
      release.set();
    });
    co_await skerry::testing::eventually([&] { return gate->in_flight() == 0; });
  });
}

Task<http::Response> serve_endless_events(http::Request) {
  http::Response response = http::Response::stream(200, {}, [](http::BodyWriter) -> Task<> {
    Event never;
    co_await never.wait();
  });
  response.headers.add_validated("content-type", "text/event-stream");
  response.ends_with_server = true;
  co_return std::move(response);
}

TEST(Activation, an_event_stream_stays_in_flight_only_if_the_gate_counts_streams) {
  for (const bool counts : {false, true}) {
    with_gateway([counts](Fixture* fixture) -> Task<> {
      RequestGateOptions options{.service = "risk", .counts_streams = counts};
      const std::shared_ptr<RequestGate> gate = co_await start_with_gate(fixture, options, serve_endless_events);
      gate->set_capacity(1);
      http::Client client;
      const http::Response response = co_await client.send(fixture->request("GET", "/a"));
      EXPECT_EQ(response.status, 200);
      EXPECT_EQ(gate->in_flight(), counts ? 1U : 0U);
    });
  }
}

TEST(Activation, a_timeout_says_whether_the_service_was_starting_or_busy) {
  with_gateway([](Fixture* fixture) -> Task<> {
    RequestGateOptions options{.service = "risk", .wait_timeout = 5ms};
    const std::shared_ptr<RequestGate> gate = co_await start_with_gate(fixture, options, echo_request_line);
    co_await expect_answer(fixture, 503, "START_TIMEOUT");
    gate->set_capacity(1);
    const std::shared_ptr<const void> busy = co_await gate->enter();
    co_await expect_answer(fixture, 503, "AT_CAPACITY");
    EXPECT_EQ(gate->waiting(), 0U);
  });
}

TEST(Activation, a_refusal_ends_the_wait_and_lasts_until_there_is_capacity) {
  with_gateway([](Fixture* fixture) -> Task<> {
    RequestGateOptions options{.service = "risk"};
    const std::shared_ptr<RequestGate> gate = co_await start_with_gate(fixture, options, echo_request_line);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go(expect_answer, fixture, 503, std::string("risk has crashed"));
      co_await gate->wanted().wait();
      gate->refuse("risk has crashed", "START_FAILED");
    });
    co_await expect_answer(fixture, 503, "START_FAILED");
    gate->set_capacity(1);
    co_await expect_answer(fixture, 200, "/a");
  });
}

TEST(DeliveryPath, covers_every_spelling_and_leaves_the_rest_of_the_program_open) {
  const auto is_closed = [](const char* method, const char* target, std::string_view header = "accept") {
    http::Request request;
    request.method = method;
    request.target = target;
    EXPECT_TRUE(request.headers.add(header, "1"));
    return may_pass_for_event(request, "/events");
  };
  for (const char* target : {"/events", "/events/", "/events?a=1", "/EVENTS", "//events", "/%65vents", "/events;a",
                             "/./events", "/a/../events", "/a/%2e%2e%2fevents", "/../events", "/events%00a"}) {
    for (const char* method : {"POST", "PUT", "DELETE"}) EXPECT_TRUE(is_closed(method, target)) << target;
    EXPECT_FALSE(is_closed("GET", target)) << target;
    EXPECT_TRUE(is_closed("GET", target, "ce-id")) << target;
  }
  for (const char* target : {"/", "/events2", "/a/events"}) EXPECT_FALSE(is_closed("POST", target, "ce-id")) << target;
  EXPECT_FALSE(is_closed("POST", "/events/7"));
  EXPECT_TRUE(is_closed("POST", "/events/7", "ce_id"));
}

TEST(DeliveryPath, only_a_route_that_names_it_takes_clients_there) {
  with_gateway([](Fixture* fixture) -> Task<> {
    const auto gate = std::make_shared<RequestGate>(RequestGateOptions{.service = "web"});
    gate->set_capacity(1);
    SupervisedServices supervised;
    supervised.gates["web"] = gate;
    for (const char* path : {"/events", "/hook"}) supervised.delivery_paths.emplace("web", path);
    fixture->base.settings.set(std::move(supervised));
    Event release;
    release.set();
    (void)co_await fixture->serve("web", [&release](http::Request) { return serve_after(&release); });
    co_await fixture->start_yaml("routes: [{path_prefix: /, service: web}, {path: /hook, service: web}]");
    for (const std::string_view path : {"/events", "/hook", "/orders"}) {
      const Answer answer = co_await fixture->ask("POST", std::string(path));
      EXPECT_EQ(answer.status, path == "/events" ? 404 : 200) << path;
    }
  });
}

}  // namespace
}  // namespace skerry::platform::gateway
