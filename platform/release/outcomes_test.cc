// SPDX-License-Identifier: Apache-2.0
#include "platform/release/outcomes.h"

#include <gtest/gtest.h>

namespace skerry::platform::release {
namespace {

TEST(Outcomes, requests_are_counted_by_route_without_probes) {
  const Operations read = *read_operations(R"(
http_server_request_duration_seconds_count{http_request_method="GET",http_route="/a",http_response_status_code="200"} 7
http_server_request_duration_seconds_count{http_request_method="GET",http_route="/a",http_response_status_code="503"} 2
http_server_request_duration_seconds_count{http_request_method="GET",http_route="/a",http_response_status_code="404"} 1
http_server_request_duration_seconds_sum{http_request_method="GET",http_route="/a",http_response_status_code="200"} 99
http_server_request_duration_seconds_count{http_request_method="GET",http_route="/ready"} 50
http_server_request_duration_seconds_count{http_request_method="POST",http_route="/shop.Pay/Charge"} 4
grpc_server_handled_total{grpc_service="shop.Pay",grpc_method="Charge",grpc_code="Internal"} 4
grpc_server_handled_total{grpc_service="grpc.health.v1.Health",grpc_method="Check",grpc_code="OK"} 9
)");
  ASSERT_EQ(read.size(), 2U);
  EXPECT_EQ(read.at("GET /a").count, 10);
  EXPECT_EQ(read.at("GET /a").errors, 2);
  EXPECT_EQ(read.at("GET /a").refusals, 1);
  EXPECT_EQ(read.at("/shop.Pay/Charge").count, 4);
  EXPECT_EQ(read.at("/shop.Pay/Charge").errors, 4);
}

TEST(Outcomes, events_tasks_and_jobs_count_too) {
  const Figures figures = figures_of(*read_operations(R"(
messaging_process_duration_seconds_count{messaging_destination_name="orders",error_type=""} 5
messaging_process_duration_seconds_count{messaging_destination_name="orders",error_type="INTERNAL"} 1
skerry_queue_attempts_total{queue="mail",outcome="succeeded"} 20
skerry_queue_attempts_total{queue="mail",outcome="retried"} 10
skerry_job_runs_total{name="digest",outcome="failed"} 100
skerry_job_runs_total{name="digest",outcome="skipped"} 1000
)"));
  EXPECT_EQ(figures.count, 136U);
  EXPECT_EQ(figures.errors, 111U);
}

TEST(Outcomes, a_sidecar_counts_what_it_relays_to_its_program) {
  const Figures figures = figures_of(*read_operations(R"(
http_server_request_duration_seconds_count{http_request_method="GET",http_response_status_code="500"} 3
skerry_sidecar_request_duration_seconds_count{direction="in",status="500"} 3
skerry_sidecar_request_duration_seconds_count{direction="out",status="500"} 8
)"));
  EXPECT_EQ(figures.count, 3U);
  EXPECT_EQ(figures.errors, 3U);
}

TEST(Outcomes, each_group_of_a_topic_counts_by_itself_and_says_where_its_events_wait) {
  const Operations read = *read_operations(R"(
messaging_process_duration_seconds_count{messaging_destination_name="a",messaging_consumer_group_name="shop"} 5
messaging_process_duration_seconds_count{messaging_destination_name="a",messaging_consumer_group_name="audit"} 2
skerry_events_paused{group="audit"} 1
skerry_queue_attempts_total{queue="mail",outcome="succeeded"} 20
)",
                                           "shop");
  EXPECT_EQ(read.at("events of a").group, "shop");
  EXPECT_FALSE(read.at("events of a").is_paused);
  EXPECT_TRUE(read.at("events of a for audit").is_paused);
  EXPECT_EQ(read.at("tasks of mail").group, "mail.workers");
}

TEST(Outcomes, the_gateway_tells_what_each_instance_has_answered_or_left_unanswered) {
  const char* metrics = R"(
gateway_attempts_total{target="web",route="/a",target_instance="one",status="200"} 7
gateway_attempts_total{target="web",route="/a",target_instance="one",status="404"} 1
gateway_attempts_total{target="web",route="/a",target_instance="two",status="timeout"} 2
gateway_attempts_total{target="web",route="/a",target_instance="two",status="no_response"} 3
gateway_attempt_seconds_bucket{target="web",route="/a",target_instance="two",le="+Inf"} 5
)";
  const auto read = *read_attempts(metrics, false);
  EXPECT_EQ(all_requests(read.at("one")).count, 8);
  EXPECT_EQ(read.at("one").at("gateway route /a").refusals, 1);
  EXPECT_EQ(read.at("two").at("gateway route /a").errors, 5);
  EXPECT_EQ(read.at("two").at("gateway route /a").timed(), 5);
  EXPECT_EQ(figures_of(read_attempts(metrics, true)->at("one")).count, 0U);
}

TEST(Outcomes, quantiles_are_interpolated_within_buckets_of_any_bounds) {
  Operations read = *read_operations(R"(
messaging_process_duration_seconds_bucket{messaging_destination_name="a",le="0.1"} 0
messaging_process_duration_seconds_bucket{messaging_destination_name="a",le="0.2"} 10
messaging_process_duration_seconds_bucket{messaging_destination_name="a",le="+Inf"} 10
skerry_queue_attempt_duration_seconds_bucket{queue="b",le="4"} 0
skerry_queue_attempt_duration_seconds_bucket{queue="b",le="+Inf"} 10
)");
  EXPECT_DOUBLE_EQ(read["events of a"].quantile(0.5), 0.15);
  EXPECT_DOUBLE_EQ(figures_of(read).p50_ms, 200);
  EXPECT_DOUBLE_EQ(figures_of(read).p95_ms, 4000);
  EXPECT_EQ(Outcomes().quantile(0.5), 0);
}

}  // namespace
}  // namespace skerry::platform::release
