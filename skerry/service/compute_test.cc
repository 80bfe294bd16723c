// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/compute.h"

#include <csignal>

#include "skerry/compute/testing/helpers.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/service/shards.h"
#include "skerry/testing/test_service.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using namespace compute_test;
using testing::TestService;

std::string why_refused(const std::function<void(Service&)>& set_up, testing::TestServiceOptions options = {}) {
  try {
    const TestService service("test", set_up, std::move(options));
    return "it started";
  } catch (const std::runtime_error& refusal) {
    return refusal.what();
  }
}

Service::Guest alone() { return {.arguments = {"--etcd", "none", "--otlp", "none", "--kafka", "none"}}; }

TEST(ServiceCompute, mistakes_stop_the_start) {
  EXPECT_TRUE(why_refused([](Service& app) {
                app.pool("a");
                app.pool("a");
              }).contains("two pools named a"));
  EXPECT_TRUE(
      why_refused([](Service& app) { app.resource<int>("a/b", [] { return 1; }); }).contains("a name consists of"));
  EXPECT_TRUE(why_refused([](Service& app) {
                app.resource<int>("model", []() -> int { throw std::runtime_error("damaged"); });
              }).contains("resource model: exception: damaged"));
  EXPECT_TRUE(why_refused([](Service& app) {
                app.client<testing::EchoService>();
                app.grpc_options().receive_message_bytes_max = 1;
              }).contains("changed too late"));
  EXPECT_TRUE(why_refused([](Service&) {}, {.environment = {{"SKERRY_GRPC_MAX_MESSAGE_BYTES", "lots"}}})
                  .ends_with("expected a number of bytes below 2 GiB, such as 67108864"));
}

TEST(ServiceCompute, the_message_limit_applies_to_the_server_and_to_clients) {
  const auto serve = [](Service& app) {
    app.serve<testing::EchoService>(std::make_shared<testing::EchoImplementation>());
  };
  TestService small("echo", serve);
  TestService large("echo", serve, {.environment = {{"SKERRY_GRPC_MAX_MESSAGE_BYTES", "100000000"}}});
  TestService caller("caller", [](Service& app) { app.grpc_options().receive_message_bytes_max = 6'000'000; });
  const auto call = [&](const TestService& callee, std::size_t bytes) {
    testing::EchoRequest request;
    request.set_text(std::string(bytes, 'x'));
    const auto echo = caller.app().client<testing::EchoService>(callee.address());
    return caller.run([&] { return outcome_of(echo->Echo(request)); }).value();
  };
  EXPECT_TRUE(call(small, 5'000'000).starts_with("RESOURCE_EXHAUSTED"));
  EXPECT_TRUE(call(large, 7'000'000).starts_with("RESOURCE_EXHAUSTED"));
  EXPECT_EQ(call(large, 5'000'000), "ok");
  EXPECT_GT(large.app().server_options().max_body_bytes, 100'000'000U);
}

TEST(ServiceCompute, the_wait_for_a_pool_counts_for_load_shedding) {
  const auto set_up = [](Service& app) {
    app.get("/slow", [cpu = app.pool("cpu", {.threads = 1})]() -> Task<> {
      co_await cpu.run([] { std::this_thread::sleep_for(100ms); });  // tidy: allow(sleep) stands for work
    });
  };
  TestService service("test", set_up, {.arguments = {"--shed-load", "100ms"}});
  bool was_shed = false;
  // The requests come one by one, so none waits for the worker.
  (void)service.run([&] {
    return with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 500 && !was_shed; ++i) {
        scope.go([&]() -> Task<> {
          http::Client client;
          const http::Response response = co_await client.get("http://" + service.address() + "/slow");
          was_shed |= response.status == 429;
        });
        co_await sleep(20ms);
      }
      scope.cancel();
    });
  });
  EXPECT_TRUE(was_shed);
  EXPECT_TRUE(service.get("/metrics").body.bytes().contains(R"(skerry_pool_threads{pool="cpu"} 1)"));
}

TEST(GuestService, leaves_signals_alone_and_gives_the_lines_of_any_thread_to_the_host) {
  const auto handlers = [] {
    std::vector<void (*)(int)> all;
    for (const int signal : {SIGINT, SIGTERM, SIGSEGV, SIGABRT, SIGURG}) {
      struct sigaction action{};
      ::sigaction(signal, nullptr, &action);
      all.push_back(action.sa_handler);
    }
    return all;
  };
  const auto before = handlers();
  std::atomic<int> errors = 0;
  Service::Guest guest = alone();
  guest.log = [&](telemetry::LogLevel level, std::string_view line) {
    if (level == telemetry::LogLevel::kError && line.contains("from a library")) ++errors;
  };
  Service app("guest", std::move(guest));
  app.runtime_options().workers = 3;
  auto workers = app.submit([]() -> Task<std::size_t> { co_return Runtime::current().worker_count(); });
  auto exit_code = std::async(std::launch::async, [&] { return app.run(); });
  EXPECT_EQ(workers.get().value_or(0), 3U);
  EXPECT_EQ(handlers(), before);
  log::error("from a library");
  app.stop();
  EXPECT_EQ(exit_code.get(), 0);
  EXPECT_EQ(errors, 1);
}

TEST(GuestService, every_submitted_task_gets_a_result) {
  Service app("guest", alone());
  Event never;
  const std::function<Task<>()> wait([&]() -> Task<> { co_await never.wait(); });
  auto exit_code = std::async(std::launch::async, [&] { return app.run(); });
  EXPECT_TRUE(app.submit([]() -> Task<> { throw std::runtime_error("bug"); }).get().error().message().contains("bug"));
  std::vector<std::future<Result<>>> waiting(10'000);
  for (auto& one : waiting) one = app.submit(wait);
  EXPECT_EQ(app.submit(wait).get().error().code(), Code::kResourceExhausted);
  app.stop();
  EXPECT_EQ(exit_code.get(), 0);
  waiting.push_back(app.submit(wait));
  for (auto& one : waiting) ASSERT_EQ(one.get().error().code(), Code::kUnavailable);

  Service refused("guest", Service::Guest{.arguments = {"--unknown"}});
  auto early = refused.submit(wait);
  EXPECT_EQ(refused.run(), 2);
  EXPECT_EQ(early.get().error().code(), Code::kUnavailable);
}

TEST(ServiceShards, a_slot_refuses_a_call_for_another_and_an_address_is_one_slot) {
  using testing::EchoService;
  TestService shard("echo",
                    [](Service& app) { app.serve<EchoService>(std::make_shared<testing::EchoImplementation>()); },
                    {.environment = {{"SKERRY_SLOT", "0"}, {"SKERRY_SLOTS", "4"}}});
  const auto echo = shard.client<EchoService>();
  EXPECT_TRUE(shard.run([&] { return grpc::with_metadata({{"skerry-slot", "0/4"}}, echo->Echo({})); }));
  EXPECT_EQ(shard.run([&] { return grpc::with_metadata({{"skerry-slot", "0/3"}}, echo->Echo({})); }).error().code(),
            Code::kUnavailable);
  const auto all = shard.app().shards<EchoService>(shard.address());
  EXPECT_EQ(shard.run([&] { return all.gather({.timeout = 30s}, [](EchoService& one) { return one.Echo({}); }); })
                .value()
                .answers.size(),
            1U);
}

}  // namespace
}  // namespace skerry
