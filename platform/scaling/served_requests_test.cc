// SPDX-License-Identifier: Apache-2.0
#include "platform/scaling/served_requests.h"

#include <gtest/gtest.h>

namespace skerry::platform {
namespace {

TEST(ServedRequests, sums_all_routes_except_probes) {
  const ServedRequests served = read_served_requests(R"(# TYPE http_server_request_duration_seconds histogram
http_server_request_duration_seconds_bucket{http_route="/a",le="+Inf"} 3
http_server_request_duration_seconds_count{http_route="/a b"} 3
http_server_request_duration_seconds_sum{http_route="/a b"} 1.5
http_server_request_duration_seconds_count{http_route="/ready"} 100
http_server_request_duration_seconds_sum{http_route="/b"} NaN
http_client_request_duration_seconds_count 7
http_server_request_duration_seconds_count{http_route="/b"} 4)");
  EXPECT_EQ(served.count, 7);
  EXPECT_EQ(served.seconds, 1.5);
}

TEST(ServedRequests, notices_a_request_that_has_not_ended) {
  EXPECT_TRUE(read_served_requests("http_server_active_requests 10\n").is_any_in_flight);
  EXPECT_FALSE(read_served_requests("# TYPE http_server_active_requests gauge\nhttp_server_active_requests 0\n")
                   .is_any_in_flight);
}

TEST(ServedRequests, counts_grpc_calls_except_health_checks) {
  const ServedRequests served = read_served_requests(R"(
http_server_request_duration_seconds_count{http_route="/a"} 1
grpc_server_handling_seconds_count{grpc_service="shop.Inventory",grpc_method="Reserve"} 5
grpc_server_handling_seconds_sum{grpc_service="shop.Inventory",grpc_method="Reserve"} 2.5
grpc_server_handling_seconds_count{grpc_service="grpc.health.v1.Health",grpc_method="Check"} 100
grpc_client_handling_seconds_count{grpc_service="shop.User",grpc_method="Get"} 9)");
  EXPECT_EQ(served.count, 6);
  EXPECT_EQ(served.seconds, 2.5);
}

TEST(ServedRequests, counts_each_incoming_request_of_a_sidecar_once) {
  const ServedRequests served = read_served_requests(R"(
http_server_request_duration_seconds_count{http_route="/a"} 2
skerry_sidecar_request_duration_seconds_count{direction="in",peer="reports",status="200"} 3
skerry_sidecar_request_duration_seconds_count{direction="out",peer="order",status="200"} 9)");
  EXPECT_EQ(served.count, 3);
}

}  // namespace
}  // namespace skerry::platform
