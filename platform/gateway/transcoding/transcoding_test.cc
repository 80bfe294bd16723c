// SPDX-License-Identifier: Apache-2.0
//
// JSON to gRPC, against a service that accepts nothing but native gRPC.
#include <gtest/gtest.h>

#include "library.skerry.h"

#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/grpc/reflection.h"
#include "skerry/grpc/testing/echo_service.h"

namespace skerry::platform::gateway {
namespace {

class EchoingLibrary final : public skerry::testing::LibraryService {
 public:
  Task<skerry::testing::Book> GetBook(skerry::testing::Book request) override { co_return std::move(request); }
  Task<google::api::HttpBody> GetCover(skerry::testing::Cover request) override { co_return request.image(); }
};

class JsonToGrpc : public ::testing::Test {
 protected:
  Task<> start(Fixture* f, std::string settings = "true") {
    server_.serve<skerry::testing::EchoService>(echo_);
    grpc::add_reflection(server_);
    co_await f->serve("rpc", [this](http::Request request) { return serve(std::move(request)); });
    co_await f->start_yaml("routes: [{path_prefix: /, service: rpc, json_to_grpc: " + settings + "}]");
  }
  void add_library() { server_.serve<skerry::testing::LibraryService>(std::make_shared<EchoingLibrary>()); }

  Task<http::Response> serve(http::Request request) {
    EXPECT_EQ(request.headers.get("content-type"), "application/grpc");
    if (request.target.starts_with("/grpc.reflection")) {
      ++reflection_calls_;
      reflection_credentials_ = request.headers.get("authorization").value_or("");
    }
    if (is_silent_) co_await sleep(std::chrono::hours(1));
    if (request.target.starts_with(hidden_)) request.target = "/unknown.Service/Method";
    http::Response response = co_await server_.handle(std::move(request));
    if (garbage_) response.body = *garbage_;
    co_return std::move(response);
  }

  static Task<Answer> call(Fixture* f, const std::string& method, std::string json,
                           http::Headers::Field header = {"a", "b"}) {
    http::Request request = f->request("POST", "/skerry.testing.EchoService/" + method, std::move(json));
    request.headers.add_validated("content-type", "application/json");
    request.headers.add_validated(header.name, header.value);
    return Fixture::ask(&f->client, std::move(request));
  }

  grpc::Server server_;
  std::shared_ptr<skerry::testing::EchoImplementation> echo_ = std::make_shared<skerry::testing::EchoImplementation>();
  /// The prefix of the methods that fail with UNIMPLEMENTED.
  std::string hidden_ = "none";
  std::optional<std::string> garbage_;
  bool is_silent_ = false;
  int reflection_calls_ = 0;
  std::string reflection_credentials_;
};

TEST_F(JsonToGrpc, converts_all_four_kinds_of_method_with_one_schema) {
  with_gateway([this](Fixture* f) -> Task<> {
    co_await start(f);
    const Answer unary = co_await call(f, "Echo", R"({"text":"a"})", {"x-echo", "metadata"});
    EXPECT_EQ(unary.body, R"({"text":"a","number":0})");
    EXPECT_EQ(unary.header("content-type"), "application/json");
    EXPECT_EQ(unary.header("x-echo"), "metadata");
    const std::string two = "[{\"text\":\"a\",\"number\":0},\n{\"text\":\"a\",\"number\":1}]";
    EXPECT_EQ((co_await call(f, "Expand", R"({"text":"a","count":2})")).body, two);
    EXPECT_EQ((co_await call(f, "Expand", "{}")).body, "[]");
    EXPECT_EQ((co_await call(f, "Chat", R"([{"text":"a"},{"text":"a"}])")).body, two);
    // Too large to arrive with the headers, so it is streamed.
    const std::string text(200'000, 'x');
    EXPECT_EQ((co_await call(f, "Collect", R"([{"text":")" + text + R"("},{"text":"y"}])")).body,
              R"({"text":")" + text + R"(y","number":2})");
    EXPECT_EQ((co_await call(f, "Collect", R"([{"text":")" + text + R"("},{"colour":1}])")).status, 400);
    EXPECT_EQ(reflection_calls_, 2);
  });
}

TEST_F(JsonToGrpc, serves_rest_annotations_over_the_older_reflection_protocol) {
  with_gateway([this](Fixture* f) -> Task<> {
    hidden_ = "/grpc.reflection.v1.";
    add_library();
    co_await start(f);
    EXPECT_EQ((co_await f->get("/v1/authors/a%20b/first?author.alive=true")).body, R"({"name":"a b","alive":true})");
    EXPECT_EQ((co_await f->ask("POST", "/v1/covers/a", "pixels")).body, "pixels");
    EXPECT_EQ((co_await f->ask("DELETE", "/v1/books/a")).status, 405);
    EXPECT_EQ((co_await f->get("/v2/books/a")).status, 404);
  });
}

TEST_F(JsonToGrpc, reports_errors_in_the_standard_form) {
  with_gateway([this](Fixture* f) -> Task<> {
    co_await start(f);
    const Answer invalid = co_await call(f, "Echo", R"({"colour":1})");
    EXPECT_EQ(invalid.status, 400);
    EXPECT_TRUE(invalid.body.contains(R"("field":"colour")")) << invalid.body;
    EXPECT_EQ((co_await f->ask("POST", "/skerry.testing.EchoService/Echo", "{}")).status, 415);
    EXPECT_EQ((co_await f->get("/skerry.testing.EchoService/Echo")).status, 405);
    EXPECT_EQ(echo_->started(), 0);

    const Answer missing = co_await call(f, "Expand", R"({"failCode":5,"text":"gone"})");
    EXPECT_EQ(missing.status, 404);
    EXPECT_TRUE(missing.body.starts_with(R"({"error":{"code":"NOT_FOUND","message":"gone")")) << missing.body;
    EXPECT_FALSE(co_await call(f, "Expand", R"({"failCode":5,"count":1})").result()) << "the body must be aborted";
    EXPECT_EQ((co_await call(f, "Echo", R"({"delayMs":600000})", {"grpc-timeout", "20m"})).status, 504);
    co_await skerry::testing::eventually([this] { return echo_->running() == 0; });
  });
}

TEST_F(JsonToGrpc, garbage_from_the_service_is_502) {
  with_gateway([this](Fixture* f) -> Task<> {
    co_await start(f);
    EXPECT_EQ((co_await call(f, "Echo", "{}")).status, 200);
    const std::vector<std::string> bodies{"", "no frame", std::string(3, '\0'), std::string(10, '\0'),
                                          std::string(4, '\0') + "\x01\xff"};
    for (const std::string& body : bodies) {
      garbage_ = body;
      EXPECT_EQ((co_await call(f, "Echo", "{}")).status, 502) << body.size();
    }
  });
}

TEST_F(JsonToGrpc, follows_the_schema_and_keeps_the_last_good_one) {
  with_gateway([this](Fixture* f) -> Task<> {
    hidden_ = "/grpc.reflection";
    co_await start(f, "{refresh_interval: 0s, reflection_headers: {authorization: gateway}}");
    const Answer refused = co_await call(f, "Echo", "{}", {"authorization", "caller"});
    EXPECT_EQ(refused.status, 502);
    EXPECT_TRUE(refused.body.contains("server reflection")) << refused.body;
    EXPECT_EQ(reflection_credentials_, "gateway");

    hidden_ = "none";
    co_await skerry::testing::eventually(
        [f] -> Task<bool> { co_return (co_await f->get("/v1/books/a")).status == 404; });
    add_library();
    EXPECT_EQ((co_await f->get("/v1/books/a")).status, 200);
    hidden_ = "/grpc.reflection";
    EXPECT_EQ((co_await f->get("/v1/books/a")).status, 200);
    EXPECT_EQ(std::ranges::count(f->gateway->states(), "stale", &MechanismState::state), 1);
  });
}

TEST_F(JsonToGrpc, a_silent_service_opens_the_breaker_but_an_impatient_client_does_not) {
  with_gateway([this](Fixture* f) -> Task<> {
    co_await start(f, "{refresh_interval: 1h}");
    EXPECT_EQ((co_await call(f, "Echo", "{}")).status, 200);
    is_silent_ = true;
    f->base.limits.deadline = std::chrono::milliseconds(20);
    co_await f->reload_yaml(R"(routes:
- {path_prefix: /, service: rpc, json_to_grpc: {refresh_interval: 1h},
   circuit_breaker: {min_requests: 2, window: 1h, open_time: 1h}})");
    for (int i = 0; i < 3; ++i) EXPECT_EQ((co_await call(f, "Echo", "{}", {"grpc-timeout", "1m"})).status, 504);
    EXPECT_EQ((co_await call(f, "Expand", "{}")).status, 504);
    co_await skerry::testing::eventually(
        [f] -> Task<bool> { co_return (co_await call(f, "Echo", "{}")).body.contains("CIRCUIT_OPEN"); });
  });
}

TEST_F(JsonToGrpc, combines_with_a_mirror_a_split_the_cache_compression_and_limits) {
  with_gateway([this](Fixture* f) -> Task<> {
    add_library();
    co_await start(f);
    f->announce("stable");
    co_await f->reload_yaml(R"(routes:
- {name: r, path_prefix: /, service: stable, json_to_grpc: true, split: {service: rpc, percent: 100},
   mirror: {service: rpc, timeout: 1h}, cache: {default_ttl: 1h}, compression: {min_size: 1},
   rate_limit: {requests: 2, per: 1d}})");
    const Answer first = co_await f->get("/v1/authors/a/first", {{"accept-encoding", "gzip"}});
    EXPECT_EQ(first.header("content-encoding"), "gzip");
    const Answer second = co_await f->get("/v1/authors/a/first", {{"accept-encoding", "identity"}});
    EXPECT_TRUE(second.header("cache-status").starts_with("skerry; hit"));
    EXPECT_EQ(second.body, R"({"name":"a","alive":false})");
    EXPECT_EQ((co_await f->get("/v1/authors/a/first")).status, 429);
    co_await skerry::testing::eventually([f] {
      return f->telemetry.metrics().text().contains(R"(gateway_mirrored_requests_total{route="r",outcome="ok"} 2)");
    });
  });
}

TEST_F(JsonToGrpc, a_failed_native_call_counts_against_a_split_target_and_a_mirror) {
  with_gateway([this](Fixture* f) -> Task<> {
    co_await start(f);
    co_await f->reload_yaml(R"(routes:
- {name: r, path_prefix: /, service: rpc, split: {service: rpc, percent: 100}, mirror: {service: rpc, timeout: 1h}})");
    http::Request request = f->request("POST", "/unknown.Service/Method");
    request.headers.add_validated("content-type", "application/grpc");
    http::Client client({.protocol = http::Protocol::kHttp2});
    EXPECT_EQ((co_await Fixture::ask(&client, std::move(request))).header("grpc-status"), "12");
    co_await skerry::testing::eventually([f] {
      const std::string text = f->telemetry.metrics().text();
      return text.contains(R"(gateway_split_requests_total{route="r",service="rpc",outcome="failed"} 1)") &&
             text.contains(R"(gateway_mirrored_requests_total{route="r",outcome="failed"} 1)");
    });
  });
}

TEST_F(JsonToGrpc, needs_an_http2_upstream) {
  EXPECT_TRUE(refusal_of("routes: [{path_prefix: /, service: rpc, protocol: http1, json_to_grpc: true}]")
                  .contains("protocol: http2"));
}

}  // namespace
}  // namespace skerry::platform::gateway
