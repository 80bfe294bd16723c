// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/access/gate.h"

#include <gtest/gtest.h>

#include <map>

#include "platform/dashboard/changes/change_routes.h"
#include "skerry/async/runtime.h"
#include "skerry/base/encoding.h"
#include "skerry/disk/posix_disk.h"

namespace skerry::platform::dashboard {
namespace {

using HeaderMap = std::map<std::string, std::string>;
const std::string kTestToken = "0123456789abcdef0123";

/// The gate and the change log in front of a few routes.
class GuardedRoutes {
 public:
  explicit GuardedRoutes(std::string token = "") : gate_(auth::internal::PortGuard(std::move(token), {"Ops.example"})) {
    routes_.use([this](http::Request request, http::Next next) { return gate_.check_site(std::move(request), next); });
    gate_.add_routes(routes_);
    routes_.use(
        [this](http::Request request, http::Next next) { return gate_.check_visitor(std::move(request), next); });
    routes_.use(record_changes(log));
    const auto done = [](http::Request) -> Task<http::Response> {
      co_return describe_change(http::json("{}"), "did ü");
    };
    routes_.get("/api/thing", done);
    routes_.post("/api/thing", done);
    routes_.post("/api/thing/check", done);
    routes_.post("/api/broken", [](http::Request) -> Task<http::Response> { co_return Error::not_found("no thing"); });
  }

  http::Response send(std::string method, std::string target, HeaderMap headers = {}, std::string body = "") {
    http::Request request;
    request.method = std::move(method);
    request.target = std::move(target);
    request.authority = headers.emplace("host", "127.0.0.1:8000").first->second;
    headers["content-type"] = "application/json";
    for (const auto& [name, value] : headers) request.headers.add_validated(name, value);
    request.body = std::move(body);
    Runtime runtime({.workers = 1});
    return runtime.run([&] { return routes_.handle(std::move(request)); }).value();
  }
  int status(HeaderMap headers) { return send("GET", "/api/thing", std::move(headers)).status; }

  disk::PosixDisk disk;
  ChangeLog log{disk, ""};

 private:
  Gate gate_;
  http::Routes routes_;
};

TEST(Gate, admits_addresses_localhost_and_allowed_names_as_host) {
  GuardedRoutes routes;
  for (const char* host : {"127.0.0.1", "[::1]:8000", "LOCALHOST:8000", "ops.example:8443"}) {
    EXPECT_EQ(routes.status({{"host", host}}), 200) << host;
  }
  for (const char* host : {"other.example:8000", "localhost.other.example", "127.0.0.1.other.example", "a b"}) {
    EXPECT_EQ(routes.status({{"host", host}, {"origin", std::string("http://") + host}}), 403) << host;
  }
}

TEST(Gate, refuses_the_pages_of_other_origins) {
  GuardedRoutes routes;
  for (const char* origin : {"http://127.0.0.1:8000", "https://ops.example"}) {
    EXPECT_EQ(routes.status({{"origin", origin}}), 200) << origin;
  }
  for (const char* origin : {"http://other.example", "http://127.0.0.1:8080", "null", ""}) {
    EXPECT_EQ(routes.send("POST", "/api/thing", {{"origin", origin}}).status, 403) << origin;
  }
  EXPECT_EQ(routes.status({{"host", "ops.example:8000"}, {"origin", "http://ops.example:8080"}}), 403);
  EXPECT_EQ(routes.status({{"sec-fetch-site", "cross-site"}, {"sec-fetch-dest", "script"}}), 403);
  EXPECT_EQ(routes.status({{"sec-fetch-site", "cross-site"}, {"sec-fetch-dest", "document"}}), 200);
  EXPECT_TRUE(routes.log.latest(1).empty());
}

TEST(Gate, asks_for_the_token) {
  GuardedRoutes routes(kTestToken);
  EXPECT_EQ(routes.status({}), 401);
  EXPECT_EQ(routes.status({{"authorization", "Bearer " + kTestToken + "0"}}), 401);
  EXPECT_EQ(routes.status({{"authorization", "bearer " + kTestToken}}), 200);
  EXPECT_EQ(routes.status({{"authorization", "Basic " + base64_encode("any:" + kTestToken)}}), 200);
  EXPECT_EQ(routes.status({{"authorization", "Bearer " + kTestToken}, {"host", "other.example"}}), 403);
}

TEST(Gate, signs_a_browser_in_until_the_token_changes) {
  GuardedRoutes routes(kTestToken);
  EXPECT_EQ(routes.send("POST", "/api/session", {}, R"({"token":"wrong"})").status, 401);
  const http::Response response =
      routes.send("POST", "/api/session", {}, R"({"name":"on call","token":" )" + kTestToken + R"(\n"})");
  const std::string set(response.headers.get("set-cookie").value_or(""));
  EXPECT_TRUE(set.contains("HttpOnly") && set.contains("SameSite=Strict") && !set.contains(kTestToken)) << set;
  const std::string cookie = set.substr(0, set.find(';'));
  EXPECT_EQ(routes.send("POST", "/api/thing", {{"cookie", cookie}, {"x-skerry-actor", "another"}}).status, 200);
  EXPECT_EQ(routes.log.latest(1).at(0).actor, "on call");
  EXPECT_EQ(routes.status({{"cookie", cookie + "AAAA"}}), 401);
  EXPECT_EQ(GuardedRoutes(kTestToken + "0").status({{"cookie", cookie}}), 401);
}

TEST(Gate, records_changes_with_their_outcome_but_not_reads) {
  GuardedRoutes routes;
  routes.send("GET", "/api/thing");
  routes.send("POST", "/api/thing/check");
  routes.send("POST", "/api/nothing");
  EXPECT_FALSE(routes.send("POST", "/api/thing?key=secret").headers.contains("x-skerry-change"));
  EXPECT_EQ(routes.send("POST", "/api/broken", {{"x-skerry-actor", "a%20script"}}).status, 404);
  const std::vector<Change> changes = routes.log.latest(10);
  ASSERT_EQ(changes.size(), 2U);
  EXPECT_EQ(changes[0].actor + ": " + changes[0].what, "a script: POST /api/broken");
  EXPECT_EQ(changes[0].error, "no thing");
  EXPECT_EQ(changes[1].actor + ": " + changes[1].what, "dashboard: did ü");
  EXPECT_EQ(changes[1].request, "POST /api/thing");
  EXPECT_EQ(changes[1].error, std::nullopt);
}

}  // namespace
}  // namespace skerry::platform::dashboard
