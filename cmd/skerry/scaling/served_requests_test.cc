// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/scaling/served_requests.h"

#include <gtest/gtest.h>

namespace skerry::cmd {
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

}  // namespace
}  // namespace skerry::cmd
