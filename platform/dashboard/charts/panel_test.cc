// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/charts/panel.h"

#include <gtest/gtest.h>

namespace skerry::platform::dashboard {
namespace {

std::vector<MetricInfo> sample_metrics() {
  return metrics_of({"jobs_total", "old", "wait_seconds_bucket", "wait_seconds_count", "wait_seconds_sum", "size_bytes",
                     "queue_count", "age_seconds", "http.calls_total"},
                    {{"jobs", {{"counter", "Jobs done"}}},
                     {"old", {{"counter"}}},
                     {"queue_count", {{"gauge"}}},
                     {"size_bytes", {{"histogram"}}}});
}

Result<PanelQueries> sample_queries(const Panel& panel) {
  const std::vector<MetricInfo> metrics = sample_metrics();
  return queries_of(panel, *std::ranges::find(metrics, *panel.metric, &MetricInfo::name));
}

std::string last_query(const Panel& panel) { return sample_queries(panel).value().lines.back().expression; }

TEST(Panel, finds_the_type_in_the_metadata_or_else_in_the_name) {
  std::string types;
  for (const MetricInfo& metric : sample_metrics()) types += metric.name + ":" + metric.type + metric.help + " ";
  EXPECT_EQ(types,
            "age_seconds:gauge http.calls_total:counter jobs_total:counterJobs done old:counter queue_count:gauge "
            "size_bytes:histogram wait_seconds:histogram ");
}

TEST(Panel, shows_each_type_in_the_way_that_suits_it) {
  EXPECT_EQ(last_query({.metric = "jobs_total"}), "sum(rate(jobs_total[$__rate_interval]))");
  EXPECT_EQ(last_query({.metric = "queue_count", .by = {{"job"}}}), "sum by (job) (queue_count)");
  EXPECT_EQ(last_query({.metric = "age_seconds"}), "max(age_seconds)");
  EXPECT_EQ(last_query({.metric = "wait_seconds", .by = {{"job"}}}),
            "histogram_quantile(0.99, sum by (le, job) (rate(wait_seconds_bucket[$__rate_interval])))");
  EXPECT_EQ(last_query({.metric = "size_bytes", .view = "p50"}),
            "histogram_quantile(0.50, sum(rate(size_bytes[$__rate_interval])))");
  EXPECT_EQ(sample_queries({.metric = "wait_seconds"})->lines.size(), 3U);
  EXPECT_EQ(sample_queries({.metric = "wait_seconds"})->unit, "seconds");
  EXPECT_EQ(sample_queries({.metric = "wait_seconds", .view = "rate"})->unit, "/s");
}

TEST(Panel, keeps_the_peaks_of_a_gauge_within_long_steps) {
  const auto hourly = [](const Panel& panel) {
    return queries_of(panel, metrics_of({"used"}, {}).front(), std::chrono::hours(1))->lines.back().expression;
  };
  EXPECT_EQ(hourly({.metric = "used", .by = {{"instance"}}}),
            "sum by (instance) (max_over_time(used[3600s])) or sum by (instance) (used)");
  EXPECT_EQ(hourly({.metric = "used", .view = "min"}), "min(min_over_time(used[3600s])) or min(used)");
  EXPECT_EQ(hourly({.metric = "used", .by = {{"job"}}}),
            "max_over_time(sum by (job) (used)[3600s:360s]) or sum by (job) (used)");
}

TEST(Panel, quotes_names_and_values) {
  const std::vector<std::string> where{R"(a=x"} or y{)", "k8s.pod!~b=.*"};
  EXPECT_EQ(last_query({.metric = "http.calls_total", .view = "total", .by = {{"k8s.pod"}}, .where = where}),
            R"(sum by ("k8s.pod") ({"http.calls_total", a="x\"} or y{", "k8s.pod"!~"b=.*"}))");
}

TEST(Panel, says_what_is_wrong) {
  EXPECT_EQ(sample_queries({.metric = "jobs_total", .view = "p99"}).error().message(),
            "view: jobs_total is a counter, so expected one of rate, total");
  EXPECT_FALSE(Panel().validate());
  EXPECT_FALSE((Panel{.metric = "a", .query = "b"}.validate()));
  EXPECT_FALSE((Panel{.view = "rate", .query = "b"}.validate()));
  EXPECT_FALSE((Panel{.metric = "a", .where = {{"job"}}}.validate()));
}

}  // namespace

}  // namespace skerry::platform::dashboard
