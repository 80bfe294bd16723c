// SPDX-License-Identifier: Apache-2.0
//
// Behaviour specific to in-process calls, which await the service's method almost directly. See testing/typed_suite.h
// for behaviour shared with network calls.
#include "skerry/grpc/local.h"

#include <gtest/gtest.h>

#include <stdexcept>

#include "skerry/async/internal/result_in_place.h"
#include "skerry/async/runtime.h"
#include "skerry/async/timeout.h"
#include "skerry/grpc/testing/echo_service.h"

namespace skerry::grpc {
namespace {

using namespace std::chrono_literals;

using testing::EchoRequest;
using testing::EchoResponse;
using testing::EchoService;

using EchoMethod = std::function<Task<EchoResponse>(EchoRequest request)>;

/// A service whose Echo is this function, which need not be a coroutine.
struct ScriptedService final : EchoService {
  explicit ScriptedService(EchoMethod method) : echo(std::move(method)) {}
  Task<EchoResponse> Echo(EchoRequest request) override { return echo(std::move(request)); }
  EchoMethod echo;
};

std::shared_ptr<EchoService> client_of(EchoMethod method) {
  return local_client<EchoService>(std::make_shared<ScriptedService>(std::move(method)));
}

Task<EchoResponse> mirror(EchoRequest request) {
  EchoResponse response;
  response.set_text(request.text());
  co_return response;
}

EchoRequest with_text(std::string text) {
  EchoRequest request;
  request.set_text(std::move(text));
  return request;
}

void run_local_test(std::function<Task<>()> body) {
  Runtime runtime({.workers = 1});
  const Result<> outcome = runtime.run(std::move(body));
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

TEST(GrpcLocal, returns_response_however_awaited) {
  run_local_test([]() -> Task<> {
    const std::shared_ptr<EchoService> client = client_of(mirror);
    EXPECT_EQ((co_await client->Echo(with_text("plain"))).text(), "plain");
    EXPECT_EQ((co_await client->Echo(with_text("result")).result())->text(), "result");
    EXPECT_EQ((co_await with_timeout(1min, client->Echo(with_text("in time")))).text(), "in time");
    skerry::internal::ResultInPlace<EchoResponse> in_place(client->Echo(with_text("in place")));
    EXPECT_TRUE(co_await in_place);
    EXPECT_EQ(in_place.value().text(), "in place");
  });
}

TEST(GrpcLocal, returns_response_through_nested_calls) {
  run_local_test([]() -> Task<> {
    const std::shared_ptr<EchoService> last = client_of(mirror);
    const std::shared_ptr<EchoService> waits =
        client_of([last](EchoRequest request) -> Task<EchoResponse> { co_return co_await last->Echo(request); });
    const std::shared_ptr<EchoService> passes_on =
        client_of([waits](EchoRequest request) { return waits->Echo(std::move(request)); });
    EXPECT_EQ((co_await passes_on->Echo(with_text("far"))).text(), "far");
  });
}

TEST(GrpcLocal, method_runs_when_awaited_and_sees_metadata) {
  run_local_test([]() -> Task<> {
    std::vector<std::string> log;
    // Not a coroutine: runs to completion when the method is called.
    const std::shared_ptr<EchoService> client = client_of([&log](EchoRequest request) {
      log.emplace_back(call().metadata().find("x-tenant").value_or("none"));
      return mirror(std::move(request));
    });
    Task<EchoResponse> waiting = client->Echo(with_text("later"));
    EXPECT_TRUE(log.empty());
    co_await with_metadata({{"x-tenant", "blue"}}, std::move(waiting));
    co_await client->Echo(with_text("again"));
    EXPECT_EQ(log, (std::vector<std::string>{"blue", "none"}));
  });
}

TEST(GrpcLocal, method_that_throws_before_there_is_a_task_fails_the_call) {
  run_local_test([]() -> Task<> {
    const std::shared_ptr<EchoService> client =
        client_of([](const EchoRequest&) -> Task<EchoResponse> { throw std::runtime_error("no task"); });
    const Result<EchoResponse> response = co_await client->Echo(EchoRequest()).result();
    EXPECT_FALSE(response);
    if (!response) EXPECT_EQ(response.error().code(), Code::kInternal);
  });
}

TEST(GrpcLocal, call_finishes_before_caller_resumes) {
  run_local_test([]() -> Task<> {
    const std::shared_ptr<EchoService> client = client_of([](EchoRequest request) -> Task<EchoResponse> {
      EXPECT_NE(find_call(), nullptr);
      if (request.text().empty()) co_await Error::invalid_argument("no text");
      co_return EchoResponse();
    });
    skerry::internal::ResultInPlace<EchoResponse> in_place(client->Echo(with_text("m")));
    EXPECT_TRUE(co_await in_place);
    EXPECT_EQ(find_call(), nullptr);
    EXPECT_FALSE(co_await client->Echo(EchoRequest()).result());
    EXPECT_EQ(find_call(), nullptr);
  });
}

}  // namespace
}  // namespace skerry::grpc
