// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/routing/advertised_routes.h"

#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include "platform/gateway/route_table.h"
#include "platform/gateway/settings.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::gateway {
namespace {

std::vector<Route> written_routes(const std::string& routes) {
  return read_settings(config::parse_yaml_as_strings("routes: [" + routes + "]").value(), {}).value().routes;
}

/// The service that a request goes to, or the outcome's name.
std::string service_for(const RouteTable& table, std::string_view method, std::string_view path) {
  const RouteTable::Match match = table.find(method, path);
  if (match.route != nullptr) return match.route->service;
  return match.outcome == RouteTable::Outcome::kNotFound ? "(404)" : "(405)";
}

TEST(AdvertisedRoutes, routes_service_without_path_by_advertised_rest_paths) {
  const std::vector<Route> routes =
      written_routes("{path_prefix: /api, service: rest}, {service: user, deadline_ms: 7}");
  const RouteTable before = *RouteTable::make(routes);
  EXPECT_EQ(service_for(before, "GET", "/api/users/u1"), "rest");
  const RestPaths told{{"user", {"GET /api/users/{user_id}", "GET /api/users/{user_id}/age", "* /v1/all"}},
                       {"other", {"GET /other"}}};
  const RouteTable table = *RouteTable::make(with_advertised_routes(routes, told));
  EXPECT_EQ(service_for(table, "GET", "/api/users/u1"), "user");
  EXPECT_EQ(service_for(table, "PUT", "/api/users/u1"), "(405)");
  EXPECT_EQ(service_for(table, "DELETE", "/v1/all"), "user");
  EXPECT_EQ(service_for(table, "GET", "/api/orders"), "rest");
  EXPECT_EQ(service_for(table, "GET", "/other"), "(404)");
  EXPECT_EQ(table.find("GET", "/api/users/u1").route->deadline, std::chrono::milliseconds(7));
}

TEST(AdvertisedRoutes, advertised_paths_cannot_override_or_break_configured_routes) {
  const std::vector<Route> routes =
      written_routes("{path_prefix: /api/users/, methods: [GET], service: first}, {service: late}");
  const RestPaths told{{"late", {"GET /api/users/{id}", "PUT /api/users/{id}", "GET /metrics", "nonsense", ""}}};
  const Result<RouteTable> table = RouteTable::make(with_advertised_routes(routes, told));
  ASSERT_TRUE(table) << table.error().to_string();
  EXPECT_EQ(service_for(*table, "GET", "/api/users/u1"), "first");
  EXPECT_EQ(service_for(*table, "PUT", "/api/users/u1"), "late");
  EXPECT_EQ(table->size(), 2U);
}

}  // namespace
}  // namespace skerry::platform::gateway
