// SPDX-License-Identifier: Apache-2.0
#include "skerry/process/internal/caller_rules.h"

#include <gtest/gtest.h>

namespace skerry::internal {
namespace {

constexpr const char* kOrderId = "spiffe://test/service/order";

Result<> call_as(std::vector<std::string> uris, const CallerRule& rule, std::string_view method, std::string_view path,
                 const http::Headers& headers = {}) {
  net::TlsInfo tls;
  tls.peer.emplace().uris = std::move(uris);
  return check_caller({rule}, &tls, method, path, headers);
}

TEST(CallerRules, allow_only_the_listed_callers) {
  EXPECT_TRUE(call_as({kOrderId}, {.from = {kOrderId}}, "GET", "/"));
  EXPECT_TRUE(call_as({kOrderId}, {.from = {"*"}}, "GET", "/"));
  const Result<> other = call_as({"spiffe://test/service/order-v2"}, {.from = {kOrderId}}, "GET", "/x");
  ASSERT_FALSE(other);
  EXPECT_EQ(other.error().code(), Code::kPermissionDenied);
  EXPECT_TRUE(other.error().message().contains("service/order-v2 to call GET /x"));
  EXPECT_EQ(other.error().detail("reason"), "CALLER_DENIED");
}

TEST(CallerRules, need_exactly_one_spiffe_id) {
  const CallerRule anybody{.from = {"*"}};
  EXPECT_FALSE(check_caller({anybody}, nullptr, "GET", "/"));
  EXPECT_FALSE(call_as({}, anybody, "GET", "/"));
  EXPECT_FALSE(call_as({"https://test/order"}, anybody, "GET", "/"));
  EXPECT_FALSE(call_as({kOrderId, "spiffe://test/service/user"}, anybody, "GET", "/"));
}

TEST(CallerRules, match_methods_and_whole_path_segments) {
  const CallerRule rule{.from = {kOrderId}, .path_prefix = "/api/stock/", .methods = {"GET"}};
  EXPECT_TRUE(call_as({kOrderId}, rule, "GET", "/api/stock"));
  EXPECT_TRUE(call_as({kOrderId}, rule, "GET", "/api/stock/a.b"));
  EXPECT_FALSE(call_as({kOrderId}, rule, "PUT", "/api/stock"));
  for (const char* path : {"/api/stocks", "/api", "/api/stock/../admin", "/api/stock/%2e%2E/admin",
                           "/api/stock/x%2F..%2Fadmin", "/api/stock/..\\admin"}) {
    EXPECT_FALSE(call_as({kOrderId}, rule, "GET", path)) << path;
  }
}

TEST(CallerRules, also_apply_to_a_method_or_path_in_a_header) {
  const CallerRule rule{.from = {kOrderId}, .path_prefix = "/pub", .methods = {"GET", "POST"}};
  const auto allows = [&](std::string_view name, std::string_view value) {
    http::Headers headers;
    EXPECT_TRUE(headers.add(name, value));
    return call_as({kOrderId}, rule, "GET", "/pub", headers).has_value();
  };
  for (const char* name : {"X-HTTP-Method-Override", "x_http_method", "x-method-override"}) {
    EXPECT_TRUE(allows(name, "POST")) << name;
    EXPECT_FALSE(allows(name, "DELETE")) << name;
  }
  for (const char* name : {"X-Original-URL", "x-rewrite-url"}) {
    EXPECT_TRUE(allows(name, "/pub?page=2")) << name;
    EXPECT_FALSE(allows(name, "/admin")) << name;
  }
  EXPECT_FALSE(allows("SCRIPT_NAME", "/pub"));
  EXPECT_FALSE(allows("PATH_INFO", "/admin"));
}

}  // namespace
}  // namespace skerry::internal
