// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/project/project_routes.h"

#include <gtest/gtest.h>

namespace skerry::cmd {
namespace {

using platform::gateway::RouteTable;

GatewayEntry gateway_of(const std::string& routes) {
  Result<ProjectFile> project = parse_project_file("gateway: {routes: [" + routes + "]}");
  EXPECT_TRUE(project) << project.error().to_string();
  return project ? project->gateway : GatewayEntry();
}

/// The service that a request goes to, or the outcome's name.
std::string service_for(const RouteTable& table, std::string_view method, std::string_view path) {
  const RouteTable::Match match = table.find(method, path);
  if (match.route != nullptr) return match.route->service;
  return match.outcome == RouteTable::Outcome::kNotFound ? "(404)" : "(405)";
}

TEST(ProjectRoutes, routes_service_without_path_by_advertised_rest_paths) {
  const GatewayEntry gateway = gateway_of("{path_prefix: /api, service: rest}, {service: user, deadline_ms: 7}");
  const RouteTable before = *RouteTable::make(routes_of(gateway));
  EXPECT_EQ(service_for(before, "GET", "/api/users/u1"), "rest");
  const RestPaths told{{"user", {"GET /api/users/{user_id}", "GET /api/users/{user_id}/age", "* /v1/all"}},
                       {"other", {"GET /other"}}};
  const RouteTable table = *RouteTable::make(routes_of(gateway, told));
  EXPECT_EQ(service_for(table, "GET", "/api/users/u1"), "user");
  EXPECT_EQ(service_for(table, "PUT", "/api/users/u1"), "(405)");
  EXPECT_EQ(service_for(table, "DELETE", "/v1/all"), "user");
  EXPECT_EQ(service_for(table, "GET", "/api/orders"), "rest");
  EXPECT_EQ(service_for(table, "GET", "/other"), "(404)");
  EXPECT_EQ(table.find("GET", "/api/users/u1").route->deadline, std::chrono::milliseconds(7));
}

TEST(ProjectRoutes, advertised_paths_cannot_override_or_break_configured_routes) {
  const GatewayEntry gateway =
      gateway_of("{path_prefix: /api/users/, methods: [GET], service: first}, {service: late}");
  const RestPaths told{{"late", {"GET /api/users/{id}", "PUT /api/users/{id}", "GET /metrics", "nonsense", ""}}};
  const Result<RouteTable> table = RouteTable::make(routes_of(gateway, told));
  ASSERT_TRUE(table) << table.error().to_string();
  EXPECT_EQ(service_for(*table, "GET", "/api/users/u1"), "first");
  EXPECT_EQ(service_for(*table, "PUT", "/api/users/u1"), "late");
  EXPECT_EQ(table->size(), 2U);
}

}  // namespace
}  // namespace skerry::cmd
