// SPDX-License-Identifier: Apache-2.0
//
// Calls under a service config, over the network.
#include <gtest/gtest.h>

#include "skerry/async/runtime.h"
#include "skerry/async/timeout.h"
#include "skerry/grpc/client.h"
#include "skerry/grpc/open.h"
#include "skerry/grpc/server.h"
#include "skerry/grpc/testing/typed_suite.h"
#include "skerry/http/server.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::grpc {
namespace {

using namespace std::chrono_literals;
using testing::EchoRequest;
using testing::EchoResponse;
using testing::EchoService;
using testing::EchoServiceFake;

constexpr std::string_view kThreeAttempts = R"({"methodConfig": [{"name": [{}], "retryPolicy": {"maxAttempts": 3,
    "initialBackoff": "0.001s", "maxBackoff": "0.001s", "backoffMultiplier": 1,
    "retryableStatusCodes": ["UNAVAILABLE"]}}]})";

/// A fake service, and a client whose service config the test can change.
struct ConfiguredCalls {
  std::shared_ptr<EchoServiceFake> service = std::make_shared<EchoServiceFake>();
  Live<ServiceConfig> config{ServiceConfig()};
  std::shared_ptr<EchoService> client = nullptr;
  /// The number of previous attempts reported by each request.
  std::vector<std::string> attempts = {};

  void configure(std::string_view document) const {
    Result<ServiceConfig> parsed = ServiceConfig::parse(document);
    ASSERT_TRUE(parsed) << parsed.error().to_string();
    config.set(*std::move(parsed));
  }
};

void run_configured(std::string_view document, std::function<Task<>(ConfiguredCalls& calls)> body) {
  Runtime runtime({.workers = 1});
  const Result<> outcome = runtime.run([&]() -> Task<> {
    ConfiguredCalls calls;
    calls.configure(document);
    Server grpc;
    grpc.serve<EchoService>(calls.service);
    http::Server server([&](http::Request request) {
      calls.attempts.emplace_back(request.headers.get("grpc-previous-rpc-attempts").value_or("none"));
      return grpc.handle(std::move(request));
    });
    const net::Address address = co_await server.listen(*net::Address::from_ip("127.0.0.1", 0));
    calls.client = make_client<EchoService>(Channel::create(address.to_string(), {.service_config = calls.config}));
    const Result<> ended = co_await body(calls).result();
    calls.client.reset();
    co_await server.stop(10s);
    co_await ended;
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

using Attempts = std::vector<std::string>;

TEST(GrpcServiceConfigWire, retries_up_to_policy_limit) {
  run_configured(kThreeAttempts, [](ConfiguredCalls& calls) -> Task<> {
    calls.service->on_Echo = [&](EchoRequest request) -> Task<EchoResponse> {
      if (calls.attempts.size() < 3) co_return Error::unavailable("not yet");
      EchoResponse response;
      response.set_text(request.text());
      co_return std::move(response);
    };
    const EchoResponse response = co_await calls.client->Echo(echo_request("hello"));
    EXPECT_EQ(response.text(), "hello");
    EXPECT_EQ(calls.attempts, (Attempts{"none", "1", "2"}));

    calls.attempts.clear();
    calls.service->on_Echo = [](EchoRequest) -> Task<EchoResponse> { co_return Error::unavailable("never"); };
    const Result<EchoResponse> failed = co_await calls.client->Echo(echo_request("m")).result();
    EXPECT_FALSE(failed);
    if (!failed) EXPECT_EQ(failed.error().message(), "never");
    EXPECT_EQ(calls.attempts.size(), 3U);

    calls.attempts.clear();
    calls.service->on_Echo = [](EchoRequest) -> Task<EchoResponse> { co_return Error::internal("a bug"); };
    (void)co_await calls.client->Echo(echo_request("m")).result();
    EXPECT_EQ(calls.attempts.size(), 1U);
  });
}

TEST(GrpcServiceConfigWire, honours_server_pushback) {
  constexpr std::string_view kTomorrow = R"({"methodConfig": [{"name": [{}], "retryPolicy": {"maxAttempts": 3,
      "initialBackoff": "86400s", "maxBackoff": "86400s", "backoffMultiplier": 1,
      "retryableStatusCodes": ["UNAVAILABLE"]}}]})";
  run_configured(kTomorrow, [](ConfiguredCalls& calls) -> Task<> {
    calls.service->on_Echo = [&](EchoRequest) -> Task<EchoResponse> {
      if (calls.attempts.size() > 1) co_return EchoResponse();
      co_return retry_after(1ms, Error::unavailable("too much to do"));
    };
    co_await calls.client->Echo(echo_request("m"));
    EXPECT_EQ(calls.attempts.size(), 2U);
    // The retry would fall after the deadline, so the call fails without waiting.
    calls.attempts.clear();
    calls.service->on_Echo = [](EchoRequest) -> Task<EchoResponse> {
      co_return retry_after(1h, Error::unavailable("come tomorrow"));
    };
    const Result<EchoResponse> failed = co_await with_timeout(30s, calls.client->Echo(echo_request("m"))).result();
    EXPECT_FALSE(failed);
    if (!failed) EXPECT_EQ(failed.error().code(), Code::kUnavailable);
  });
}

TEST(GrpcServiceConfigWire, does_not_retry_after_response_starts) {
  run_configured(kThreeAttempts, [](ConfiguredCalls& calls) -> Task<> {
    calls.service->on_Echo = [](EchoRequest) -> Task<EchoResponse> {
      co_await call().add_header("began", "yes");
      co_return Error::unavailable("gone");
    };
    (void)co_await calls.client->Echo(echo_request("m")).result();
    EXPECT_EQ(calls.attempts.size(), 1U);
    calls.service->on_Expand = [](EchoRequest, Sender<EchoResponse> responses) -> Task<> {
      co_await responses.send(EchoResponse());
      co_await Error::unavailable("gone");
    };
    co_await with_scope([&](Scope& scope) -> Task<> {
      auto responses = open(scope, *calls.client, &EchoService::Expand, EchoRequest());
      EXPECT_TRUE((co_await responses.receive()).has_value());
      EXPECT_FALSE(co_await responses.receive().result());
    });
    EXPECT_EQ(calls.attempts.size(), 2U);
  });
}

TEST(GrpcServiceConfigWire, retries_stream_until_first_request_is_sent) {
  run_configured(kThreeAttempts, [](ConfiguredCalls& calls) -> Task<> {
    calls.service->on_Chat = [&](Receiver<EchoRequest> requests, Sender<EchoResponse> responses) -> Task<> {
      if (calls.attempts.size() < 3) co_await Error::unavailable("not yet");
      co_await responses.send(EchoResponse());
      (void)co_await requests.receive();
      co_await Error::unavailable("gone");
    };
    co_await with_scope([&](Scope& scope) -> Task<> {
      auto chat = open(scope, *calls.client, &EchoService::Chat);
      EXPECT_TRUE((co_await chat.responses.receive()).has_value());
      EXPECT_EQ(calls.attempts, (Attempts{"none", "1", "2"}));
      co_await chat.requests.send(EchoRequest());
      EXPECT_FALSE(co_await chat.responses.receive().result());
    });
    EXPECT_EQ(calls.attempts.size(), 3U);
  });
}

TEST(GrpcServiceConfigWire, deadline_reaches_the_server_and_changes_while_the_client_runs) {
  constexpr std::string_view kShort = R"({"methodConfig": [{"name": [{}], "timeout": "0.05s"}]})";
  run_configured(kShort, [](ConfiguredCalls& calls) -> Task<> {
    std::optional<std::chrono::nanoseconds> left;
    calls.service->on_Echo = [&](EchoRequest request) -> Task<EchoResponse> {
      left = time_left();
      if (request.text() == "slow") co_await sleep(1h);
      co_return EchoResponse();
    };
    // On a busy machine the deadline may expire before the server starts the call.
    while (!left) {
      const Result<EchoResponse> slow = co_await calls.client->Echo(echo_request("slow")).result();
      EXPECT_FALSE(slow);
      if (!slow) EXPECT_EQ(slow.error().code(), Code::kDeadlineExceeded) << slow.error().to_string();
    }
    EXPECT_TRUE(left && *left <= 50ms);
    calls.configure(R"({"methodConfig": [{"name": [{}], "timeout": "100s"}]})");
    co_await calls.client->Echo(echo_request("m"));
    EXPECT_TRUE(left && *left > 50ms);
    // The earlier deadline wins.
    co_await with_timeout(10s, calls.client->Echo(echo_request("m")));
    EXPECT_TRUE(left && *left <= 10s);
  });
}

TEST(GrpcServiceConfigWire, enforces_message_size_limits) {
  constexpr std::string_view kSmall =
      R"({"methodConfig": [{"name": [{}], "maxRequestMessageBytes": 100, "maxResponseMessageBytes": 50}]})";
  run_configured(kSmall, [](ConfiguredCalls& calls) -> Task<> {
    calls.service->on_Echo = [](EchoRequest request) -> Task<EchoResponse> {
      EchoResponse response;
      response.set_text(request.text());
      co_return std::move(response);
    };
    co_await calls.client->Echo(echo_request(std::string(40, 'x')));
    for (const std::size_t size : {60, 200}) {
      const Result<EchoResponse> failed = co_await calls.client->Echo(echo_request(std::string(size, 'x'))).result();
      EXPECT_FALSE(failed);
      if (!failed) EXPECT_EQ(failed.error().code(), Code::kResourceExhausted);
    }
    EXPECT_EQ(calls.attempts.size(), 2U) << "a request that is too large is not sent";
  });
}

TEST(GrpcServiceConfigWire, call_waits_for_ready_unless_overridden) {
  Runtime runtime({.workers = 1});
  const Result<> outcome = runtime.run([]() -> Task<> {
    Result<ServiceConfig> config =
        ServiceConfig::parse(R"({"methodConfig": [{"name": [{}], "timeout": "0.1s", "waitForReady": true}]})");
    // Nothing listens on the discard port.
    auto client = make_client<EchoService>(
        Channel::create("127.0.0.1:9", {.service_config = Live<ServiceConfig>(co_await std::move(config))}));
    const Result<EchoResponse> waited = co_await client->Echo(EchoRequest()).result();
    EXPECT_FALSE(waited);
    if (!waited) EXPECT_EQ(waited.error().code(), Code::kDeadlineExceeded);
    const Result<EchoResponse> at_once =
        co_await with_options({.wait_for_ready = false}, client->Echo(EchoRequest())).result();
    EXPECT_FALSE(at_once);
    if (!at_once) EXPECT_EQ(at_once.error().code(), Code::kUnavailable);
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

}  // namespace
}  // namespace skerry::grpc
