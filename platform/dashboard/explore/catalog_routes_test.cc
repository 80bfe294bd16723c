// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/explore/catalog_routes.h"

#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include <functional>

#include "platform/dashboard/api/response.h"
#include "skerry/async/runtime.h"
#include "skerry/discovery/instance.h"
#include "skerry/grpc/reflection.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/http/server.h"
#include "skerry/testing/http.h"

namespace skerry::platform::dashboard {
namespace {

using Json = boost::json::value;

/// Runs "web", which has an OpenAPI document and is also the gateway, and "echo", which speaks only native gRPC.
class CatalogRoutesTest : public ::testing::Test {
 protected:
  CatalogRoutesTest() {
    grpc_.serve<skerry::testing::EchoService>(std::make_shared<skerry::testing::EchoImplementation>());
    grpc::add_reflection(grpc_);
    options_.read_registry = [this] { return read_registry(); };
    catalog_.add_routes(routes_);
  }

  Task<std::vector<RegistryEntry>> read_registry() { co_return entries_; }
  Task<http::Response> serve_web(http::Request request) {
    ++requests_;
    if (request.path() == "/openapi.json")
      co_return has_document_ ? http::json(R"({"paths":{}})") : http::Response(404);
    if (request.path() == "/large") co_return http::text("a" + std::string(kMaxTrialResponseBytes - 2, 'b') + "é");
    if (request.path() == "/binary") co_return http::text("\xff");
    const std::string body = co_await request.body.read_all(100);
    http::Response response = http::text(fmt::format("{} {} {} {} {}", request.method, request.authority,
                                                     request.target, request.headers.get("x-key").value_or("-"), body),
                                         302);
    co_await response.headers.set("location", "/moved");
    co_return response;
  }
  Task<http::Response> serve_echo(http::Request request) {
    if (request.headers.get("content-type") != "application/grpc") co_return http::Response(415);
    co_return co_await grpc_.handle(std::move(request));
  }

  Task<> start(http::Server* server, std::string service) {
    const net::Address address = co_await server->listen(*net::Address::from_ip("127.0.0.1", 0));
    const discovery::Instance instance{.id = service + "-1", .service = service, .address = address.to_string()};
    entries_.push_back({discovery::instance_key(instance), to_json(instance)});
    if (service == "web") options_.gateway = "http://" + address.to_string();
  }
  void run(const std::function<Task<>()>& body) {
    const Result<> result = Runtime({.workers = 1}).run([&]() -> Task<> {
      http::Server web([this](http::Request request) { return serve_web(std::move(request)); });
      http::Server echo([this](http::Request request) { return serve_echo(std::move(request)); });
      co_await start(&web, "web");
      co_await start(&echo, "echo");
      Result<> outcome = co_await body().result();
      co_await web.stop(std::chrono::seconds(5));
      co_await echo.stop(std::chrono::seconds(5));
      co_await std::move(outcome);
    });
    EXPECT_TRUE(result.has_value()) << result.error().to_string();
  }

  /// GET, or POST with a body.
  Task<Json> ask(std::string path, std::string body = "", int status = 200) {
    http::Request request = skerry::testing::make_request(body.empty() ? "GET" : "POST", "/api/catalog" + path,
                                                          {{"content-type", "application/json"}}, body);
    const http::Response response = co_await skerry::testing::call_handler(routes_.handler(), std::move(request));
    EXPECT_EQ(response.status, status) << path << ' ' << body << ' ' << response.body.bytes();
    change_ = http::percent_decode(response.headers.get(kChangeHeader).value_or("")).value_or("");
    co_return co_await parse_json_value(response.body.bytes());
  }

  grpc::Server grpc_;
  std::vector<RegistryEntry> entries_;
  DashboardOptions options_;
  http::Client client_;
  QueryProxy query_{client_, http::Uri()};
  CatalogRoutes catalog_{{options_, client_, query_}};
  http::Routes routes_;
  bool has_document_ = true;
  int requests_ = 0;
  std::string change_;
};

TEST_F(CatalogRoutesTest, describes_the_gateway_and_each_service_by_openapi_or_reflection) {
  run([this]() -> Task<> {
    const Json list = co_await ask("");
    EXPECT_EQ(json_text(list), R"({"targets":[{"name":"gateway","instances":[]},)"
                               R"({"name":"echo","instances":["echo-1"]},{"name":"web","instances":["web-1"]}]})");
    const Json web = co_await ask("/web");
    EXPECT_EQ(web.at("source"), "openapi");
    const Json echo = co_await ask("/echo?instance=echo-1");
    EXPECT_EQ(echo.at("source"), "reflection");
    EXPECT_TRUE(echo.at("document").at("paths").as_object().contains("/skerry.testing.EchoService/Echo"));
    EXPECT_TRUE(echo.at("document").at("components").at("schemas").as_object().contains("skerry.testing.EchoRequest"));
    has_document_ = false;
    const Json gateway = co_await ask("/gateway");
    EXPECT_TRUE(json_text(gateway.at("problem")).contains("openapi: true"));
    const Json neither = co_await ask("/web");
    EXPECT_TRUE(json_text(neither.at("problem")).contains("server reflection"));
  });
}

TEST_F(CatalogRoutesTest, sends_a_call_as_written_and_records_it_without_secrets) {
  run([this]() -> Task<> {
    const Json answer = co_await ask("/gateway/call", R"({"method":"PUT","path":"/a?key=secret","body":"data",
        "headers":[{"name":"X-Key","value":"secret"},{"name":"Host","value":"shop.test"}]})");
    EXPECT_EQ(answer.at("body"), "PUT shop.test /a?key=secret secret data");
    EXPECT_EQ(answer.at("status"), 302);
    EXPECT_EQ(requests_, 1);
    EXPECT_EQ(change_, "called PUT /a on gateway: status 302");
  });
}

TEST_F(CatalogRoutesTest, converts_json_for_a_grpc_server) {
  run([this]() -> Task<> {
    const Json answer = co_await ask("/echo/call", R"({"grpc":true,"method":"POST",
        "path":"/skerry.testing.EchoService/Echo","body":"{\"text\":\"hello\"}"})");
    EXPECT_TRUE(json_text(answer.at("body")).contains("hello")) << json_text(answer);
    EXPECT_EQ(answer.at("trace_id").as_string().size(), 32U);
  });
}

TEST_F(CatalogRoutesTest, cuts_off_a_large_body_and_encodes_a_binary_one) {
  run([this]() -> Task<> {
    const Json large = co_await ask("/web/call", R"({"path":"/large"})");
    EXPECT_EQ(large.at("body").as_string().size(), kMaxTrialResponseBytes - 1);
    EXPECT_TRUE(large.as_object().contains("truncated"));
    const Json binary = co_await ask("/web/call", R"({"path":"/binary"})");
    EXPECT_EQ(binary.at("body"), "/w==");
    EXPECT_EQ(binary.at("base64"), true);
  });
}

TEST_F(CatalogRoutesTest, calls_nothing_but_the_gateway_and_registered_instances) {
  run([this]() -> Task<> {
    const std::string web = options_.gateway;
    const std::string address = web.substr(web.rfind('/') + 1);
    const std::vector<std::string> invalid{R"({"path":")" + web + R"(/a"})", R"({"path":"/a","url":")" + web + R"("})",
                                           R"({"path":"/a b"})", R"({"path":"/a","method":"CONNECT"})",
                                           R"({"path":"/a","headers":[{"name":"a","value":"b\r\nc: d"}]})"};
    for (const std::string& body : invalid) (void)co_await ask("/web/call", body, 400);
    (void)co_await ask("/" + address + "/call", R"({"path":"/a"})", 404);
    (void)co_await ask("/echo/call", R"({"path":"/a","instance":"web-1"})", 404);
    const Json by_host =
        co_await ask("/echo/call", R"({"path":"/a","headers":[{"name":"host","value":")" + address + R"("}]})");
    EXPECT_EQ(by_host.at("status"), 415);
    EXPECT_EQ(requests_, 0);
  });
}

}  // namespace
}  // namespace skerry::platform::dashboard
