// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/endpoints.h"

#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include "platform/collector/analysis/anomaly_recorder.h"
#include "platform/collector/analysis/jaeger_monitor.h"
#include "platform/collector/analysis/span_metrics.h"
#include "platform/collector/metrics/promql/memory_storage.h"
#include "platform/collector/testing/spans.h"
#include "skerry/base/json.h"

namespace skerry::platform::collector {
namespace {

// For 20 minutes, "order" serves one call a second. In the last two, version 2 is slower and every fifth call fails.
class AnalysisEndpointsTest : public ::testing::Test {
 protected:
  static constexpr Timestamp kStart = 1'700'000'000'000;
  static constexpr Timestamp kNow = kStart + 1'200'000;

  AnalysisEndpointsTest() {
    SpanMetrics metrics({.max_operations = 10}, kStart);
    for (std::uint64_t round = 0; round < 80; ++round) {
      const bool is_new = round >= 72;
      std::vector<fixtures::SpanSpec> specs;
      for (std::uint64_t i = round * 15; i < round * 15 + 15; ++i) {
        specs.push_back({.trace = i + 1,
                         .name = "GET \"/a.b\"",
                         .start = kStart + i * 1000,
                         .duration = (is_new ? 200 : 6) + i % 3,
                         .failed = is_new && i % 5 == 0});
      }
      const OtlpTraceRequest request = fixtures::make_request("order", specs, is_new ? "2" : "1");
      const Timestamp now = kStart + static_cast<Timestamp>(round + 1) * 15'000;
      traces_->append(request).value();
      metrics.add(request, now);
      for (const auto& [service, points] : metrics.collect(now)) {
        for (const MetricPoint& point : points) series_.add(point.labels, point.sample);
      }
    }
  }
  Result<std::string> call(AnalysisEndpoint endpoint, std::string_view query) const {
    return endpoint({.traces = *traces_, .series = series_, .query = http::Query::parse(query).value(), .now = kNow});
  }
  template <class T>
  T get(AnalysisEndpoint endpoint, std::string_view query) const {
    const Result<std::string> body = call(endpoint, query);
    EXPECT_TRUE(body.has_value()) << body.error().to_string();
    return parse_json<T>(body.value()).value();
  }
  std::string error(AnalysisEndpoint endpoint, std::string_view query) const {
    const Result<std::string> body = call(endpoint, query);
    return body ? "no error" : body.error().message();
  }

  disk::TemporaryDirectory directory_;
  std::unique_ptr<TraceStore> traces_ = TraceStore::open(directory_.path(), {}).value();
  promql::MemoryStorage series_;
};

TEST_F(AnalysisEndpointsTest, reports_the_traffic_of_operations_and_edges) {
  const auto operations = get<TrafficReport>(operations_endpoint, "service=order&window=1m");
  ASSERT_EQ(operations.rows.size(), 1U);
  EXPECT_EQ(operations.rows[0].operation, "GET \"/a.b\"");
  EXPECT_EQ(operations.rows[0].kind, "server");
  EXPECT_NEAR(operations.rows[0].requests_per_second, 1, 1e-9);
  EXPECT_NEAR(operations.rows[0].error_ratio, 0.2, 1e-9);
  EXPECT_NEAR(*operations.rows[0].p50_ms, 175, 1e-9);
  EXPECT_TRUE(get<TrafficReport>(operations_endpoint, "service=a%22%5C%0A").rows.empty());
  const auto graph = get<TrafficReport>(graph_endpoint, "time=1700000600");
  ASSERT_EQ(graph.rows.size(), 1U);
  EXPECT_EQ(graph.rows[0].client + ">" + graph.rows[0].service, "user>order");
  EXPECT_EQ(graph.rows[0].error_ratio, 0);
}

TEST_F(AnalysisEndpointsTest, compares_the_latest_versions_or_the_named_ones) {
  EXPECT_EQ(get<ReleaseList>(releases_endpoint, "service=order").releases.at(1).first_seen, kNow - 120'000);
  const auto latest = get<ReleaseComparison>(compare_endpoint, "service=order");
  EXPECT_EQ(latest.baseline + " " + latest.candidate + " " + latest.verdict, "order@1 order@2 worse");
  EXPECT_EQ(latest.operations.at(0).findings, (std::vector<std::string>{"more_errors", "slower", "more_self_time"}));
  EXPECT_EQ(latest.operations.at(0).candidate.errors, 24U);
  EXPECT_EQ(get<ReleaseComparison>(compare_endpoint, "baseline=order@2&candidate=order@1").verdict, "better");
  EXPECT_EQ(error(compare_endpoint, "service=order&end=1700000600"),
            "there are no sampled spans of 'order@2' in this period");
}

TEST_F(AnalysisEndpointsTest, ranks_anomalies_and_lists_the_recorded_ones_as_annotations) {
  const auto report = get<AnomalyReport>(anomalies_endpoint, "service=order&limit=100");
  EXPECT_TRUE(std::ranges::any_of(report.anomalies, [](const Anomaly& one) {
    return one.subject.starts_with("traces_spanmetrics_latency{") && one.measure == "mean" && one.value > 0.15;
  }));
  EXPECT_TRUE(get<AnomalyReport>(anomalies_endpoint, "time=2023-11-14T22:28:20Z").anomalies.empty());
  ASSERT_TRUE(record_anomalies(series_, nullptr, {}, kNow).has_value());
  const auto annotation = get<boost::json::value>(annotations_endpoint, "service=order").at(0);
  EXPECT_EQ(annotation.at("time"), kNow - 120'000);
  EXPECT_EQ(annotation.at("timeEnd"), kNow);
  EXPECT_EQ(json_text(annotation.at("tags")), R"(["anomaly","metric","order"])");
  EXPECT_EQ(call(annotations_endpoint, "service=user").value(), "[]");
}

TEST_F(AnalysisEndpointsTest, answers_the_monitor_page_of_jaeger) {
  const std::string query =
      "service=order&service=x(&endTs=1700001200000&lookback=600000&step=600000&ratePer=60000&spanKind=server";
  const auto values = [&](AnalysisEndpoint endpoint, const std::string& more) {
    const auto family = get<boost::json::value>(endpoint, query + more);
    std::vector<double> rounded;
    for (const auto& point : family.at("metrics").at(0).at("metricPoints").as_array()) {
      rounded.push_back(std::round(point.at("gaugeValue").at("doubleValue").to_number<double>() * 100) / 100);
    }
    return rounded;
  };
  EXPECT_EQ(values(monitor_calls_endpoint, ""), (std::vector<double>{1, 1}));
  EXPECT_EQ(values(monitor_errors_endpoint, ""), (std::vector<double>{0, 0.2}));
  EXPECT_EQ(values(monitor_latencies_endpoint, "&quantile=0.5"), (std::vector<double>{7.5, 175}));
  const auto family = get<boost::json::value>(monitor_calls_endpoint, query + "&groupByOperation=true");
  EXPECT_EQ(family.at("name"), "service_operation_call_rate");
  EXPECT_EQ(json_text(family.at("metrics").at(0).at("labels")),
            R"([{"name":"service_name","value":"order"},{"name":"operation","value":"GET \"/a.b\""}])");
  EXPECT_EQ(family.at("metrics").at(0).at("metricPoints").at(1).at("timestamp"), "2023-11-14T22:33:20Z");
}

TEST_F(AnalysisEndpointsTest, errors_name_the_parameter_or_what_is_missing) {
  EXPECT_EQ(error(graph_endpoint, "window=5"),
            "parameter 'window': expected a duration such as 90s or 5m, up to 1y, got '5'");
  EXPECT_EQ(error(anomalies_endpoint, "time=noon"),
            "parameter 'time': expected Unix seconds or an RFC 3339 time, got 'noon'");
  EXPECT_EQ(error(anomalies_endpoint, "window=1s&baseline=1d"), "baseline: expected 5 to 120 times the window");
  EXPECT_EQ(error(compare_endpoint, "baseline=order"), "parameter 'candidate': expected a value, got ''");
  EXPECT_EQ(error(releases_endpoint, "service=oder"),
            "there are no spans of the service 'oder'; the services are: order");
  EXPECT_EQ(call(critical_path_endpoint, "trace=xyz").error().code(), Code::kInvalidArgument);
  EXPECT_EQ(call(critical_path_endpoint, "trace=1").error().code(), Code::kNotFound);
  for (const char* query : {"", "service=a&step=0", "service=a&step=1", "service=a&spanKind=x", "service=a&endTs=-1"}) {
    EXPECT_EQ(call(monitor_calls_endpoint, query).error().code(), Code::kInvalidArgument) << query;
  }
  EXPECT_EQ(call(monitor_latencies_endpoint, "service=a&quantile=NaN").error().code(), Code::kInvalidArgument);
}

}  // namespace
}  // namespace skerry::platform::collector
