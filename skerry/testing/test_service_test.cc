// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/test_service.h"

#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>

#include "skerry/async/crash_report.h"
#include "skerry/async/panic.h"
#include "skerry/async/sync.h"
#include "skerry/async/timeout.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/grpc/testing/echo_service.h"

namespace skerry::testing {
namespace {

void set_up_hello(Service& app) {
  app.get("/hello/{name}", [](http::Request request) -> Task<http::Response> {
    auto span = telemetry::Span::start("compose");
    co_return http::text("hello " + request.param("name"));
  });
}

Task<> wait_forever() {
  Event never;
  co_await never.wait();
}

TEST(TestService, two_services_answer_on_their_own_ports_and_keep_their_own_spans) {
  TestService first("hello", set_up_hello);
  TestService second("hello", set_up_hello);
  EXPECT_NE(first.address(), second.address());
  EXPECT_EQ(first.get("/hello/ada").body.bytes(), "hello ada");
  EXPECT_EQ(first.wait_for_span("compose").parent_id, first.wait_for_span("GET /hello/{name}").context.span_id);
  EXPECT_EQ(first.spans().size(), 2u);
  EXPECT_TRUE(second.spans().empty());
  EXPECT_EQ(second.get("/ready").status, 200);
}

TEST(TestService, stops_gracefully_and_can_keep_its_data) {
  const disk::TemporaryDirectory data;
  for (const std::int64_t earlier_stops : {0, 1}) {
    const auto set_up = [](Service& app) {
      sql::Database& db = app.database({"create table stops (n integer)"});
      app.on_stop([&db]() -> Task<> { co_await db.execute("insert into stops values (1)"); });
    };
    TestService service("counter", set_up, {.arguments = {"--data", data.path().string()}});
    const auto count = [&] { return service.app().database().one<std::int64_t>("select count(*) from stops"); };
    EXPECT_EQ(service.run(count).value(), earlier_stops);
  }
}

TEST(TestService, reports_a_failed_start_a_stuck_start_and_a_panic) {
  const auto failure_of = [](const std::function<void(Service&)>& set_up, TestServiceOptions options) -> std::string {
    try {
      const TestService service("hello", set_up, std::move(options));
    } catch (const std::runtime_error& error) {
      return error.what();
    }
    return "started";
  };
  EXPECT_TRUE(failure_of([](Service& app) { app.database({"not sql"}); }, {}).contains("syntax error"));
  EXPECT_TRUE(failure_of([](Service& app) { app.on_start(wait_forever); }, {.timeout = std::chrono::milliseconds(20)})
                  .contains("did not start within 20 ms"));
  TestService service("hello", set_up_hello);
  const auto bug = []() -> Task<> {
    panic("a bug");
    co_return;
  };
  EXPECT_THROW((void)service.run(bug), Panic);
}

struct SilentEcho final : EchoService {
  Task<EchoResponse> Echo(EchoRequest request) override {
    if (request.text() == "wait") co_await wait_forever();
    if (request.text() == "crash") std::abort();
    EchoResponse response;
    response.set_text(request.text());
    co_return response;
  }
};

TEST(TestServiceDeathTest, crash_report_names_the_grpc_method) {
  const auto crash = [] {
    report_crashes();
    TestService service("echo", [](Service& app) { app.serve<EchoService>(std::make_shared<SilentEcho>()); });
    EchoRequest request;
    request.set_text("crash");
    (void)service.call(&EchoService::Echo, request);
  };
  EXPECT_EXIT(crash(), ::testing::KilledBySignal(SIGABRT), "  request /[^ ]*EchoService/Echo [(]gRPC[)]\n");
}

TEST(TestService, calls_grpc_methods_and_a_missed_deadline_names_the_call) {
  TestService service("echo", [](Service& app) {
    app.serve<EchoService>(std::make_shared<SilentEcho>());
    app.get("/slow", wait_forever);
  });
  EchoRequest request;
  request.set_text("hi");
  EXPECT_EQ(service.call(&EchoService::Echo, request).value().text(), "hi");

  constexpr std::chrono::milliseconds kLimit{50};
  request.set_text("wait");
  const auto echo = service.client<EchoService>();
  const Error by_grpc = service.run([&] { return with_timeout(kLimit, echo->Echo(request)); }).error();
  EXPECT_EQ(by_grpc.code(), Code::kDeadlineExceeded);
  EXPECT_TRUE(by_grpc.message().ends_with("EchoService/Echo on " + service.address())) << by_grpc.message();

  const std::string url = "http://" + service.address() + "/slow?token=secret";
  const Error by_http = service.run([&] { return with_timeout(kLimit, service.app().http_client().get(url)); }).error();
  EXPECT_EQ(by_http.message(), "deadline exceeded while calling GET /slow on " + service.address());
}

void set_up_front(Service& app) {
  app.get("/echo", [&app]() -> Task<> { co_await app.client<EchoService>()->Echo({}); });
  const std::string weather = app.flag("--weather", "http://weather", "The URL of the weather service");
  app.get("/weather", [&app, weather]() -> Task<http::Response> {
    const http::Response today = co_await app.http_client().get(weather + "/today");
    co_return http::text(std::string(today.body.bytes()));
  });
}

TEST(Front, passes_on_the_error_of_echo) {
  const auto echo = std::make_shared<EchoServiceFake>();
  echo->on_Echo = [](EchoRequest) -> Task<EchoResponse> { co_return Error::already_exists("said before"); };
  TestService front("front", [echo](Service& app) {
    app.serve<EchoService>(echo);
    set_up_front(app);
  });
  EXPECT_EQ(front.get("/echo").status, 409);
}

TEST(Front, shows_the_weather) {
  const TestService weather("weather", [](Service& app) {
    app.get("/today", [](http::Request) -> Task<http::Response> { co_return http::text("rain"); });
  });
  TestService front("front", set_up_front, {.arguments = {"--weather", "http://" + weather.address()}});
  EXPECT_EQ(front.get("/weather").body.bytes(), "rain");
}

}  // namespace
}  // namespace skerry::testing
