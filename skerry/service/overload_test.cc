// SPDX-License-Identifier: Apache-2.0
//
// --shed-load in a running service with one worker, which also runs the clients.
#include <gtest/gtest.h>

#include <thread>

#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/service/lifecycle/load_shedder.h"
#include "skerry/service/service.h"
#include "skerry/sql/database.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

constexpr int kOverloadClients = 120;
constexpr int kMaxOverloadWaves = 50;

class Overload : public ::testing::Test {
 protected:
  using Statuses = std::map<int, int>;

  // Starts the service with /burn, which holds the worker, and /write, which holds the database.
  void run(const char* setting, const std::function<Task<>()>& body) {
    std::vector<std::string> words{"test",      "--etcd",      "none",   "--otlp",          "none",
                                   "--workers", "1",           "--data", folder_.path("d"), "--log-level",
                                   "error",     "--shed-load", setting};
    words.insert(words.end(), {"--check", "http:/healthz"});
    std::vector<char*> arguments;
    for (std::string& word : words) arguments.push_back(word.data());
    Service app("test", static_cast<int>(arguments.size()), arguments.data());
    app_ = &app;
    sql::Database& db = app.database({"create table t (n bigint)"});
    app.serve<testing::EchoService>(std::make_shared<testing::EchoImplementation>());
    app.get("/healthz", [](http::Request) -> Task<> { co_return; });
    app.get("/burn", [this](http::Request) -> Task<> {
      ++runs_;
      std::this_thread::sleep_for(2ms);  // tidy: allow(sleep) stands for work that holds the worker
      co_return;
    });
    app.get("/write", [this, &db](http::Request) -> Task<> {
      ++runs_;
      co_await db.transaction([](sql::Transaction&) -> Task<> { co_await sleep(2ms); });
    });
    app.background("clients", [&]() -> Task<> {
      http::Client client({.max_connections_per_endpoint = 2 * kOverloadClients});
      client_ = &client;
      co_await body();
      app.stop();
    });
    EXPECT_EQ(app.run(), 0);
  }

  Task<http::Response> get(std::string path, std::string header = "accept", std::string value = "*/*") {
    http::Request request = co_await http::request_to("GET", "http://" + app_->address() + path);
    co_await request.headers.set(header, value);
    http::Response response = co_await client_->send(std::move(request));
    response.body = http::Body(co_await response.body.read_all(4'096));
    co_return response;
  }

  // Each client sends a few requests, one after the other. A health check follows each rejection.
  Task<> wave(std::string path, Statuses* statuses) {
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < kOverloadClients; ++i) {
        scope.go([&]() -> Task<> {
          for (int request = 0; request < 3; ++request) {
            const http::Response response = co_await get(path);
            ++(*statuses)[response.status];
            if (response.status != 429) continue;
            EXPECT_EQ(response.headers.get("retry-after"), "1");
            EXPECT_TRUE(response.body.bytes().contains(R"("reason":"OVERLOADED")")) << response.body.bytes();
            EXPECT_EQ((co_await get("/ready")).status, 200);
            EXPECT_EQ((co_await get("/healthz")).status, 204);
          }
        });
      }
      co_return;
    });
  }

  Task<> expect_shedding(std::string path) {
    Statuses statuses;
    for (int i = 0; i < kMaxOverloadWaves && !statuses.contains(429); ++i) co_await wave(path, &statuses);
    EXPECT_EQ(statuses.size(), 2U);
    EXPECT_GT(statuses[429], 0);
    EXPECT_EQ(statuses[204], runs_);
    EXPECT_TRUE(app_->telemetry().metrics().text().contains(
        fmt::format("http_server_limits_total{{limit=\"shed_load\"}} {}\n", statuses[429])));
    EXPECT_EQ((co_await get(path)).status, 204);
  }

  const disk::TemporaryDirectory folder_;
  Service* app_ = nullptr;
  http::Client* client_ = nullptr;
  int runs_ = 0;
};

TEST_F(Overload, of_the_worker_rejects_requests_before_they_run_and_never_a_health_check) {
  run("10ms", [this] { return expect_shedding("/burn"); });
}

TEST_F(Overload, of_the_database_does_too) {
  run("10ms", [this] { return expect_shedding("/write"); });
}

TEST_F(Overload, rejects_nothing_without_the_setting) {
  run("none", [this]() -> Task<> {
    Statuses statuses;
    co_await wave("/burn", &statuses);
    EXPECT_EQ(statuses, (Statuses{{204, 3 * kOverloadClients}}));
    EXPECT_EQ((co_await get("/burn", "grpc-timeout", "1n")).status, 204);
  });
}

TEST_F(Overload, drops_a_request_whose_deadline_has_passed_in_the_queue) {
  run("10ms", [this]() -> Task<> {
    EXPECT_EQ((co_await get("/burn", "grpc-timeout", "1n")).status, 504);
    EXPECT_EQ((co_await get("/burn", "connect-timeout-ms", "0")).status, 504);
    EXPECT_EQ(runs_, 0);
    EXPECT_EQ((co_await get("/burn", "grpc-timeout", "1H")).status, 204);
    EXPECT_EQ((co_await get("/health", "grpc-timeout", "1n")).status, 200);
    EXPECT_EQ((co_await get("/healthz", "grpc-timeout", "1n")).status, 204);

    http::Request call =
        co_await http::request_to("POST", "http://" + app_->address() + "/skerry.testing.EchoService/Echo");
    co_await call.headers.set("content-type", "application/grpc");
    co_await call.headers.set("grpc-timeout", "1n");
    http::Client over_http2({.protocol = http::Protocol::kHttp2});
    const http::Response response = co_await over_http2.send(std::move(call));
    EXPECT_EQ(response.headers.get("grpc-status"), "4");
    EXPECT_TRUE(response.headers.get("grpc-message").value_or("").contains("could start"));
  });
}

TEST(LoadShedder, paces_its_rejections_and_tells_grpc_clients_when_to_retry) {
  constexpr int kPaced = 2'000;
  constexpr int kRejections = internal::kRejectionBurst + kPaced;
  internal::LoadShedder shedder(1h, "", nullptr);
  const Result<> ran = Runtime({.workers = 1}).run([&]() -> Task<> {
    shedder.start(nullptr);
    std::vector<http::Request> requests(internal::kMaxShedQueueLength + kRejections);
    for (http::Request& request : requests) shedder.note_arrival(request);
    const auto start = steady_now();
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t i = internal::kMaxShedQueueLength; i < requests.size(); ++i) {
        scope.go([&, i]() -> Task<> {
          co_await requests[i].headers.set("content-type", "application/grpc");
          const http::Response response = co_await shedder.handle(std::move(requests[i]));
          EXPECT_EQ(response.headers.get("grpc-status"), "8");
          EXPECT_EQ(response.headers.get("grpc-retry-pushback-ms"), "1000");
        });
      }
      co_return;
    });
    EXPECT_GE(steady_now() - start, (kPaced - 1) * internal::kRejectionInterval);
  });
  EXPECT_TRUE(ran);
  EXPECT_EQ(shedder.refused_calls(), kRejections);
}

}  // namespace
}  // namespace skerry
