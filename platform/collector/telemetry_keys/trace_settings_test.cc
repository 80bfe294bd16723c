// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/trace_settings.h"

#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include "platform/collector/telemetry_settings.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::collector {
namespace {

Result<TelemetrySettings> trace_settings_from(std::string_view yaml) {
  return read_telemetry_settings(config::parse_yaml_as_strings(yaml).value(), {});
}

TEST(TraceSettings, override_only_the_options_that_they_name) {
  const TraceStoreOptions options =
      trace_settings_from(
          "traces: {retention: 3d, total_quota: 20GiB, services: {audit: {retention: 30d, quota: 1MiB}}}")
          .value()
          .traces.applied_to({.max_services = 9});
  EXPECT_EQ(options.retention, std::chrono::days(3));
  EXPECT_EQ(options.total_quota_bytes, 20ULL << 30);
  EXPECT_EQ(options.service_quota_bytes, 2ULL << 30);
  EXPECT_EQ(options.max_services, 9U);
  EXPECT_EQ(options.services.at("audit").retention, std::chrono::days(30));
  EXPECT_EQ(options.services.at("audit").quota_bytes, 1U << 20);
}

TEST(TraceSettings, set_the_limits_of_traces_spans_and_peers) {
  const TelemetrySettings settings =
      trace_settings_from(
          "{traces: {max_spans_per_trace: 7, max_span_size: 1MiB}, analysis: {span_metrics: {max_peers: 9}}}")
          .value();
  EXPECT_EQ(settings.traces.applied_to({}).max_spans_per_trace, 7U);
  EXPECT_EQ(settings.traces.applied_to({}).max_span_bytes, 1U << 20);
  EXPECT_EQ(settings.analysis.span_metrics.max_peers, 9U);
}

TEST(TraceSettings, an_error_names_the_field) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"traces: {retention: 7s}", "telemetry.traces.retention: expected at least 1m"},
      {"traces: {services: {a: {quota: 512}}}", "telemetry.traces.services.a.quota: expected at least 64KiB"},
      {"traces: {max_services: 0}", "telemetry.traces.max_services: expected at least 1"},
      {"traces: {max_spans_per_trace: 500001}", "telemetry.traces.max_spans_per_trace: expected 1 to 500000"},
      {"traces: {max_span_size: 3MiB}", "telemetry.traces.max_span_size: expected 1KiB to 2MiB"},
      {"logs: {max_line_size: 2MiB}", "telemetry.logs.max_line_size: expected 256KiB to 1MiB"},
      {"analysis: {span_metrics: {interval: 1h}}", "telemetry.analysis.span_metrics.interval: expected 100ms to 2m"},
      {"analysis: {anomalies: {baseline: 5m}}", "telemetry.analysis.anomalies.baseline: expected 5 to 120 times"}};
  for (const auto& [yaml, message] : cases) {
    const Result<TelemetrySettings> settings = trace_settings_from(yaml);
    ASSERT_FALSE(settings.has_value()) << yaml;
    EXPECT_TRUE(settings.error().message().starts_with(message)) << settings.error().message();
  }
}

}  // namespace
}  // namespace skerry::platform::collector
