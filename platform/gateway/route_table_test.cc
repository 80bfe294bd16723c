// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/route_table.h"

#include <gtest/gtest.h>

namespace skerry::platform::gateway {
namespace {

using Outcome = RouteTable::Outcome;

RouteTable table_of(std::vector<Route> routes) {
  Result<RouteTable> table = RouteTable::make(std::move(routes));
  EXPECT_TRUE(table) << table.error().to_string();
  return table ? *std::move(table) : RouteTable();
}

/// The service that a request goes to; "404" and "405" where it goes to none.
std::string service_of(const RouteTable& table, std::string_view method, std::string_view path) {
  const RouteTable::Match match = table.find(method, path);
  if (match.outcome == Outcome::kNotFound) return "404";
  if (match.outcome == Outcome::kMethodNotAllowed) return "405";
  return match.route->service;
}

std::string refusal_of(std::vector<Route> routes) {
  const Result<RouteTable> table = RouteTable::make(std::move(routes));
  return table ? "none" : table.error().message();
}

TEST(RouteTable, matches_a_prefix_on_whole_segments) {
  const RouteTable table = table_of({{.path_prefix = "/api/orders", .service = "order"}});
  EXPECT_EQ(service_of(table, "GET", "/api/orders"), "order");
  EXPECT_EQ(service_of(table, "GET", "/api/orders/"), "order");
  EXPECT_EQ(service_of(table, "GET", "/api/orders/1/items"), "order");
  EXPECT_EQ(service_of(table, "GET", "/api/orders2"), "404");
  EXPECT_EQ(service_of(table, "GET", "/api/order"), "404");
  EXPECT_EQ(service_of(table, "GET", "/api"), "404");
  EXPECT_EQ(service_of(table, "GET", "/"), "404");
}

TEST(RouteTable, matches_longest_prefix_regardless_of_order) {
  const RouteTable table = table_of({{.path_prefix = "/", .service = "page"},
                                     {.path_prefix = "/api/orders/archive/", .service = "archive"},
                                     {.path_prefix = "/api/orders", .service = "order"}});
  EXPECT_EQ(service_of(table, "GET", "/api/orders/archive/2020"), "archive");
  EXPECT_EQ(service_of(table, "GET", "/api/orders/archives"), "order");
  EXPECT_EQ(service_of(table, "GET", "/api"), "page");
  EXPECT_EQ(service_of(table, "GET", "/"), "page");
}

TEST(RouteTable, routes_same_prefix_by_method) {
  const RouteTable table = table_of({{.path_prefix = "/x", .methods = {"GET"}, .service = "reader"},
                                     {.path_prefix = "/x", .methods = {"POST", "PUT"}, .service = "writer"}});
  EXPECT_EQ(service_of(table, "GET", "/x/1"), "reader");
  EXPECT_EQ(service_of(table, "HEAD", "/x/1"), "reader");
  EXPECT_EQ(service_of(table, "PUT", "/x/1"), "writer");
  EXPECT_EQ(service_of(table, "DELETE", "/x/1"), "405");
}

TEST(RouteTable, prefers_explicit_head_route) {
  const RouteTable table = table_of({{.path_prefix = "/x", .methods = {"GET"}, .service = "reader"},
                                     {.path_prefix = "/x", .methods = {"HEAD"}, .service = "prober"}});
  EXPECT_EQ(service_of(table, "HEAD", "/x"), "prober");
}

TEST(RouteTable, reports_allowed_methods) {
  const RouteTable table = table_of({{.path_prefix = "/x", .methods = {"POST"}, .service = "a"},
                                     {.path_prefix = "/x", .methods = {"GET"}, .service = "b"}});
  const RouteTable::Match match = table.find("DELETE", "/x");
  EXPECT_EQ(match.outcome, Outcome::kMethodNotAllowed);
  EXPECT_EQ(match.allow, (std::vector<std::string>{"GET", "HEAD", "POST"}));
}

TEST(RouteTable, method_mismatch_does_not_fall_back_to_shorter_prefix) {
  const RouteTable table = table_of(
      {{.path_prefix = "/x", .service = "all"}, {.path_prefix = "/x/y", .methods = {"GET"}, .service = "some"}});
  EXPECT_EQ(service_of(table, "POST", "/x/y/z"), "405");
  EXPECT_EQ(service_of(table, "POST", "/x/z"), "all");
}

TEST(RouteTable, never_routes_connect_and_trace) {
  const RouteTable table = table_of({{.path_prefix = "/", .service = "page"}});
  EXPECT_EQ(service_of(table, "TRACE", "/"), "405");
  EXPECT_EQ(service_of(table, "CONNECT", "/"), "405");
  EXPECT_EQ(service_of(table, "PROPFIND", "/"), "page");
}

TEST(RouteTable, never_routes_admin_paths) {
  const RouteTable table = table_of({{.path_prefix = "/", .service = "page"}});
  for (const char* path : {"/metrics", "/health", "/ready", "/debug", "/debug/tasks"}) {
    EXPECT_EQ(service_of(table, "GET", path), "404") << path;
  }
  EXPECT_NE(refusal_of({{.path_prefix = "/debug/tasks", .service = "page"}}).find("admin path"), std::string::npos);
}

TEST(RouteTable, compares_prefixes_in_their_canonical_form) {
  const RouteTable table = table_of({{.path_prefix = "/caf%c3%a9/%61", .service = "cafe"}});
  EXPECT_EQ(service_of(table, "GET", "/caf%C3%A9/a/1"), "cafe");
}

TEST(RouteTable, rejects_and_names_invalid_routes) {
  EXPECT_NE(refusal_of({{.path_prefix = "api", .service = "a"}}).find("route api"), std::string::npos);
  EXPECT_NE(refusal_of({{.path_prefix = "/a/../b", .service = "a"}}).find("dot segment"), std::string::npos);
  EXPECT_NE(refusal_of({{.path_prefix = "/a", .service = ""}}).find("name"), std::string::npos);
  EXPECT_NE(refusal_of({{.path_prefix = "/a", .methods = {"G T"}, .service = "a"}}).find("method"), std::string::npos);
  EXPECT_NE(refusal_of({{.path_prefix = "/a", .methods = {"TRACE"}, .service = "a"}}).find("TRACE"), std::string::npos);
  EXPECT_NE(
      refusal_of({{.path_prefix = "/a", .service = "a", .deadline = std::chrono::milliseconds(0)}}).find("deadline"),
      std::string::npos);
}

TEST(RouteTable, rejects_duplicate_prefix_and_method) {
  EXPECT_NE(
      refusal_of({{.path_prefix = "/a", .service = "a"}, {.path_prefix = "/a/", .methods = {"GET"}, .service = "b"}}),
      "none");
  EXPECT_NE(refusal_of({{.path_prefix = "/a", .methods = {"GET"}, .service = "a"},
                        {.path_prefix = "/%61", .methods = {"PUT", "GET"}, .service = "b"}}),
            "none");
}

TEST(RouteTable, rejects_too_many_routes) {
  std::vector<Route> routes;
  for (std::size_t i = 0; i <= kMaxRoutes; ++i) {
    routes.push_back({.path_prefix = "/" + std::to_string(i), .service = "a"});
  }
  EXPECT_NE(refusal_of(routes), "none");
  routes.pop_back();
  const RouteTable table = table_of(std::move(routes));
  EXPECT_EQ(table.size(), kMaxRoutes);
  EXPECT_EQ(service_of(table, "GET", "/777/x"), "a");
}

TEST(RouteTable, empty_table_matches_nothing) { EXPECT_EQ(service_of(RouteTable(), "GET", "/"), "404"); }

TEST(RouteTable, refuses_a_request_only_if_another_reading_changes_its_route) {
  const RouteTable table = table_of({{.path_prefix = "/", .service = "page"},
                                     {.path_prefix = "/a/b", .service = "b"},
                                     {.path_prefix = "/v;x=1", .service = "v"},
                                     {.path_prefix = "/c:d", .service = "c"}});
  const auto routed = [&](std::string_view path) {
    const auto match = table.match_request("GET", path);
    return match && match->route != nullptr ? match->route->service : "refused";
  };
  for (const char* path : {"/a%2Fc", "/a//c", "/a;x/c", "/;jsessionid=1", "/a%252Fb"}) {
    EXPECT_EQ(routed(path), "page") << path;
  }
  for (const char* path : {"/a/b/c%2Fd", "/a/b//", "/a/b/x%5Cy", "/a/b/x%0Ay"}) EXPECT_EQ(routed(path), "b") << path;
  EXPECT_EQ(routed("/v;x=1/y"), "v");
  EXPECT_EQ(routed("/c%3ad"), "c");
  for (const char* path :
       {"/a%2fb", "/a//b", "/a%5Cb", "/a;x/b", "/a/b;x", "/a;x%2Fy/b", "/a;x%2Fb", "/a;x%5Cy%2Fb", "/a/b%0A",
        "/%2Fmetrics", "/debug%2Ftasks", "/a/b/..%2Fc", "/a/b/;x%2F..", "//x/y", "/x%00", "/x%", "*"}) {
    EXPECT_EQ(routed(path), "refused") << path;
  }
}

TEST(RouteTable, literal_prefixes_may_have_punctuation) {
  for (const char* prefix : {"/$metadata", "/Products(1)", "/books:search", "/c++", "/~me", "/@scope", "/%2A"}) {
    EXPECT_EQ(service_of(table_of({{.path_prefix = prefix, .service = "a"}}), "GET", prefix), "a");
  }
}

}  // namespace
}  // namespace skerry::platform::gateway
