// SPDX-License-Identifier: Apache-2.0
#include <barrier>
#include <map>

#include "skerry/async/internal/worker_name.h"
#include "skerry/base/defer.h"
#include "skerry/compute/testing/helpers.h"
#include "skerry/grpc/pipe.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/http/error_format.h"
#include "skerry/http/interim.h"
#include "skerry/sql/database.h"
#include "skerry/testing/test_service.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using namespace compute_test;
using testing::EchoRequest;
using testing::EchoResponse;
using testing::EchoService;
using testing::eventually;
using testing::TestService;

std::string worker_here() { return internal::worker_name(*Worker::current()); }

void compute() { std::this_thread::sleep_for(60ms); }  // tidy: allow(sleep) stands for work

/// Shows an ordinary worker that the handler is a long one.
bool is_first_call() {
  if (worker_here().starts_with("spare")) return false;
  compute();
  return true;
}

class LongEcho final : public EchoService {
 public:
  Task<EchoResponse> Echo(EchoRequest request) override {
    if (!is_first_call()) work(request);
    EchoResponse response;
    response.set_text(worker_here());
    response.set_number(static_cast<int>(request.text().size()));
    co_return response;
  }
  Task<> Chat(grpc::Receiver<EchoRequest> requests, grpc::Sender<EchoResponse> responses) override {
    while (std::optional<EchoRequest> request = co_await requests.receive())
      co_await responses.send(co_await Echo(*request));
    co_await Error::not_found("the end");
  }
  Task<> Expand(EchoRequest, grpc::Sender<EchoResponse> responses) override {
    const Defer end([this] { ++ended; });
    for (;; ++steps) {
      compute();
      co_await responses.send({});
    }
  }
  Task<EchoResponse> Collect(grpc::Receiver<EchoRequest> requests) override {
    const Defer end([this] { ++ended; });
    for (; co_await requests.receive(); ++steps) compute();
    co_return EchoResponse();
  }

  std::atomic<int> steps = 0;
  std::atomic<int> ended = 0;
  std::function<void(const EchoRequest&)> work = [](const EchoRequest&) {};
};

/// Each test uses one connection.
class LongHandlers : public ::testing::Test {
 protected:
  void start(const std::function<void(Service&)>& set_up, int workers = 2, const char* shed = "none") {
    service_.emplace(
        "test", set_up,
        testing::TestServiceOptions{.arguments = {"--workers", std::to_string(workers), "--shed-load", shed}});
  }
  void start_echo(int workers = 2, const char* shed = "none") {
    start([this](Service& app) { app.serve<EchoService>(echo_); }, workers, shed);
    client_ = service_->client<EchoService>();
  }
  void run(const std::function<Task<>(Scope&)>& body) {
    const Result<> ran = service_->run([&] { return with_scope(body); });
    EXPECT_TRUE(ran) << ran.error().to_string();
  }
  /// Serves the handler on a spare worker, at POST /long.
  void start_route(const http::Handler& handler) {
    start([&](Service& app) {
      app.routes().format_errors(http::problem_details());
      app.get("/large", []() -> Task<http::Response> { co_return http::text(std::string(3'000'000, 'x')); });
      app.post("/long", [handler](http::Request request) -> Task<http::Response> {
        if (is_first_call()) co_return http::Response(204);
        co_return co_await handler(std::move(request));
      });
    });
    ASSERT_EQ(service_->post("/long").status, 204);
  }
  /// Holds both spare workers until `is_free_`.
  Task<> occupy_spares(Scope& scope) {
    echo_->work = [this](const EchoRequest&) {
      ++calls_;
      time_left_ = time_left().value_or(0s);
      block_until([this] { return is_free_.load(); });
    };
    co_await client_->Echo({});
    for (int i = 0; i < 2; ++i) scope.go([this] { return client_->Echo({}); });
    co_await eventually([this] { return calls_ == 2; });
  }
  Task<> until_queued(int calls) {
    return eventually([this, calls] {
      return service_->app().telemetry().metrics().text().contains(
          fmt::format("\nskerry_runtime_spare_queued {}\n", calls));
    });
  }

  const std::shared_ptr<LongEcho> echo_ = std::make_shared<LongEcho>();
  std::atomic<int> calls_ = 0;
  std::atomic<bool> is_free_ = false;
  std::atomic<std::chrono::nanoseconds> time_left_;
  std::optional<TestService> service_;
  std::unique_ptr<EchoService> client_;
};

TEST_F(LongHandlers, one_channel_gives_each_of_8_and_64_workers_its_share) {
  for (const int workers : {8, 64}) {
    std::barrier all_at_once(workers);
    echo_->work = [&](const EchoRequest&) { all_at_once.arrive_and_wait(); };
    client_.reset();
    start_echo(workers);
    std::map<std::string, int> requests;
    int sent = 0;
    run([&](Scope& scope) -> Task<> {
      co_await client_->Echo({});
      // More callers would make the channel open a second connection.
      for (int i = 0; i < 90; ++i) {
        scope.go([&]() -> Task<> {
          while (sent++ < 3 * workers) ++requests[(co_await client_->Echo({})).text()];
        });
      }
    });
    EXPECT_EQ(std::ssize(requests), workers);
    for (const auto& [worker, count] : requests) {
      EXPECT_EQ(count, 3) << worker;
      EXPECT_TRUE(service_->get("/metrics").body.bytes().contains("worker_busy_seconds_total{worker=\"" + worker));
    }
  }
}

TEST_F(LongHandlers, hold_up_no_other_call_and_a_cancelled_one_never_starts) {
  start_echo();
  run([&](Scope& scope) -> Task<> {
    co_await occupy_spares(scope);
    EXPECT_TRUE((co_await outcome_of(client_->Missing({}))).starts_with("UNIMPLEMENTED"));
    (void)co_await with_scope([&](Scope& call) -> Task<> {
      call.go([&] { return client_->Echo({}); });
      co_await until_queued(1);
      call.cancel();
    }).result();
    co_await until_queued(0);
    scope.go([&] { return with_timeout(50s, client_->Echo({})); });
    co_await until_queued(1);
    co_await sleep(200ms);
    is_free_ = true;
  });
  EXPECT_EQ(calls_, 3);
  EXPECT_GT(time_left_.load(), 0s);
  EXPECT_LE(time_left_.load(), 50s - 200ms);
}

TEST_F(LongHandlers, their_wait_counts_for_load_shedding) {
  start_echo(2, "100ms");
  echo_->work = [](const EchoRequest&) { std::this_thread::sleep_for(100ms); };  // tidy: allow(sleep) stands for work
  bool was_shed = false;
  run([&](Scope& scope) -> Task<> {
    for (int i = 0; i < 2'000 && !was_shed; ++i) {
      scope.go([&]() -> Task<> {
        const auto answer = co_await with_timeout(2s, client_->Echo({})).result();
        if (!answer && answer.error().detail("reason") == "OVERLOADED") was_shed = true;
      });
      co_await sleep(10ms);
    }
  });
  EXPECT_TRUE(was_shed);
}

TEST_F(LongHandlers, take_large_messages_and_streams) {
  start_echo();
  run([&](Scope& scope) -> Task<> {
    EchoRequest large;
    large.set_text(std::string(3'000'000, 'x'));
    for (const char* worker : {"worker", "spare"}) {
      const EchoResponse unary = co_await client_->Echo(large);
      EXPECT_TRUE(unary.text().starts_with(worker));
      EXPECT_EQ(unary.number(), 3'000'000);
      auto up = grpc::make_pipe<EchoRequest>(1);
      auto down = grpc::make_pipe<EchoResponse>(1);
      scope.go(outcome_of<void>, client_->Chat(std::move(up.receiver), std::move(down.sender)));
      for (int i = 0; i < 3; ++i) {
        co_await up.sender.send(large);
        const std::optional<EchoResponse> answer = co_await down.receiver.receive();
        EXPECT_TRUE(answer.value().text().starts_with(worker));
        EXPECT_EQ(answer.value().number(), 3'000'000);
      }
      up.sender.close();
      EXPECT_EQ(co_await outcome_of(down.receiver.receive()), "NOT_FOUND the end");
    }
  });
}

TEST_F(LongHandlers, stream_both_bodies) {
  start_route([](http::Request request) -> Task<http::Response> {
    co_return http::Response::stream(200, {}, [body = std::move(request.body)](http::BodyWriter out) mutable -> Task<> {
      EXPECT_TRUE(worker_here().starts_with("spare"));
      const std::string all = co_await body.read_all(20'000'000);
      for (std::size_t at = 0; at < all.size(); at += 1'000) co_await out.write(all.substr(at, 1'000));
    });
  });
  std::string text;
  while (text.size() < 9'000'000) text += std::to_string(text.size());
  EXPECT_TRUE(service_->post("/long", text).body.bytes() == text);
}

TEST_F(LongHandlers, pass_on_the_response_of_a_call) {
  start_route([this](const http::Request&) {
    return service_->app().http_client().get("http://" + service_->address() + "/large");
  });
  EXPECT_EQ(service_->post("/long").body.bytes().size(), 3'000'000U);
}

TEST_F(LongHandlers, keep_the_error_format_and_survive_a_panic) {
  start_route([](http::Request request) -> Task<http::Response> {
    const std::string how = co_await request.body.read_all(100);
    if (how == "panic") throw std::runtime_error("a bug");
    if (how == "error") co_return Error::not_found("no");
    co_return http::error_response(Error::aborted("no"));
  });
  for (const auto& [how, status] : {std::pair("panic", 500), {"error", 404}, {"response", 409}}) {
    const http::Response response = service_->post("/long", how);
    EXPECT_EQ(response.status, status);
    EXPECT_EQ(testing::header(response, "content-type"), "application/problem+json");
  }
}

TEST_F(LongHandlers, send_early_hints_and_finish_a_write_whose_client_has_left) {
  start_route([this](http::Request) -> Task<http::Response> {
    EXPECT_TRUE(http::send_interim({.status = 103}));
    co_await eventually([this] { return is_free_.load(); });
    co_await sleep(100ms);
    ++calls_;
    co_return http::Response(200);
  });
  run([&](Scope&) -> Task<> {
    (void)co_await with_scope([&](Scope& call) -> Task<> {
      const http::InterimObserver observer([&](const http::ResponseHead&) { call.cancel(); });
      http::Client client;
      for (;;) co_await client.post("http://" + service_->address() + "/long", "", "text/plain");
    }).result();
    is_free_ = true;
    co_await eventually([this] { return calls_ == 1; });
  });
}

TEST_F(LongHandlers, may_keep_a_body_for_longer_than_the_service) {
  http::Body kept;
  start_route([&kept](http::Request request) -> Task<http::Response> {
    kept = std::move(request.body);
    co_return http::Response(200);
  });
  EXPECT_EQ(service_->post("/long", std::string(1'000'000, 'x')).status, 200);
  service_.reset();
  EXPECT_FALSE(kept.is_complete());
}

TEST_F(LongHandlers, can_refuse_a_request_whose_body_never_comes_and_count_the_wait_for_it) {
  start_route(
      http::wrap(http::limit_time(10ms), [](http::Request) -> Task<http::Response> { co_return http::Response(200); }));
  run([&](Scope&) -> Task<> {
    // A new connection, whose worker may know the route only from the other.
    http::Client client;
    http::RequestHead head{.method = "POST", .target = "/long", .authority = service_->address()};
    co_await head.headers.set("content-length", "3000000");
    http::Exchange call = co_await client.open(head, false);
    co_await call.write("x");
    EXPECT_EQ((co_await with_timeout(20s, call.head())).status, 504);
  });
}

TEST_F(LongHandlers, streams_that_compute_send_at_once_take_turns_and_end_when_cancelled) {
  start_echo();
  run([&](Scope&) -> Task<> {
    // The first runs on an ordinary worker, and the last finds both spare workers in use.
    std::vector<grpc::Pipe<EchoResponse>> pipes;
    (void)co_await with_scope([&](Scope& calls) -> Task<> {
      for (int i = 0; i < 4; ++i) {
        auto& pipe = pipes.emplace_back(grpc::make_pipe<EchoResponse>(1));
        calls.go(outcome_of<void>, client_->Expand({}, std::move(pipe.sender)));
        co_await pipe.receiver.receive();
      }
      calls.cancel();
    }).result();
    co_await eventually([this] { return echo_->ended == 4; });
  });
  EXPECT_LT(echo_->steps, 2 * Worker::kOperationBudget);
}

TEST_F(LongHandlers, get_no_more_messages_after_their_deadline) {
  start_echo();
  run([&](Scope&) -> Task<> {
    auto up = grpc::make_pipe<EchoRequest>(100);
    for (int i = 0; i < 100; ++i) co_await up.sender.send({});
    EXPECT_FALSE(co_await with_timeout(2s, client_->Collect(std::move(up.receiver))).result());
    co_await eventually([this] { return echo_->ended == 1; });
  });
  EXPECT_LE(echo_->steps, 2s / 60ms + 1);
}

TEST_F(LongHandlers, a_transaction_that_computes_keeps_its_deadline_and_waits_for_no_later_one) {
  start([](Service& app) { app.database({"create table marks (mark)"}); });
  sql::Database& db = service_->app().database();
  std::vector<int> bodies_at_commit;
  const auto write = [&] {
    return db.transaction([this](sql::Transaction& tx) -> Task<> {
      co_await tx.execute("insert into marks values (1)");
      compute();
      co_await tx.execute("insert into marks values (1)");
      ++calls_;
    });
  };
  run([&](Scope& scope) -> Task<> {
    for (int i = 0; i < 8; ++i) {
      scope.go([&]() -> Task<> {
        co_await write();
        bodies_at_commit.push_back(calls_);
      });
    }
    co_return;
  });
  EXPECT_EQ(bodies_at_commit, (std::vector{1, 2, 3, 4, 5, 6, 7, 8}));
  EXPECT_FALSE(service_->run([&] { return with_timeout(30ms, write()); }));
  EXPECT_EQ(service_->run([&] { return db.exactly_one<int>("select count(*) from marks"); }), 16);
}

}  // namespace
}  // namespace skerry
