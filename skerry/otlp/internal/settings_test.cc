// SPDX-License-Identifier: Apache-2.0
#include "skerry/otlp/internal/settings.h"

#include <gtest/gtest.h>

#include <chrono>
#include <map>

namespace skerry::otlp {
namespace {

using OtelVariables = std::map<std::string, std::string>;

Result<Settings> settings_from(const OtelVariables& variables, std::string_view url = "http://127.0.0.1:4317") {
  return read_settings(url, [&](const std::string& name) {
    return variables.contains(name) ? std::optional(variables.at(name)) : std::nullopt;
  });
}

Destination traces_from(const OtelVariables& variables, std::string_view url = "http://127.0.0.1:4317") {
  return settings_from(variables, url).value().traces.value();
}

TEST(OtlpSettings, only_traces_are_exported_by_default) {
  const Settings settings = settings_from({{"OTEL_LOGS_EXPORTER", ""}}).value();
  EXPECT_TRUE(settings.traces);
  EXPECT_FALSE(settings.metrics || settings.logs || settings.sampling || settings.service_name);
  EXPECT_TRUE(settings.warnings.empty());
}

TEST(OtlpSettings, export_can_be_turned_off) {
  EXPECT_FALSE(settings_from({{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "http://a"}}, "none").value().traces);
  EXPECT_FALSE(settings_from({{"OTEL_SDK_DISABLED", "TRUE"}}).value().traces);
  EXPECT_FALSE(settings_from({{"OTEL_TRACES_EXPORTER", "none"}}).value().traces);
}

TEST(OtlpSettings, the_protocol_variable_overrides_the_guess_from_the_port) {
  EXPECT_EQ(traces_from({{"OTEL_EXPORTER_OTLP_PROTOCOL", "grpc"}}, "https://a").endpoint,
            (Endpoint{Protocol::kGrpc, "a:443", "", true}));
  const OtelVariables http{{"OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf"}};
  EXPECT_EQ(traces_from(http, "http://a:4317").endpoint, (Endpoint{Protocol::kHttp, "a:4317", ""}));
  EXPECT_EQ(traces_from(http).endpoint, (Endpoint{Protocol::kHttp, "127.0.0.1:4318", ""}));
  EXPECT_TRUE(traces_from({{"OTEL_EXPORTER_OTLP_INSECURE", "false"}}, "a:443").endpoint.tls);
}

TEST(OtlpSettings, per_signal_variables_override_shared_ones) {
  const Destination traces =
      traces_from({{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "http://a/in/"},
                   {"OTEL_EXPORTER_OTLP_HEADERS", "shared=1"},
                   {"OTEL_EXPORTER_OTLP_TRACES_HEADERS", " Authorization = Basic%20a+b==,\r\n"}});
  EXPECT_EQ(traces.request.path, "/in/");
  ASSERT_EQ(traces.request.headers.size(), 1U);
  EXPECT_EQ(traces.request.headers[0].first, "Authorization");
  EXPECT_EQ(traces.request.headers[0].second, "Basic a+b==");
}

TEST(OtlpSettings, durations_are_milliseconds) {
  const Settings settings = settings_from({{"OTEL_METRICS_EXPORTER", "otlp"},
                                           {"OTEL_METRIC_EXPORT_INTERVAL", "1"},
                                           {"OTEL_EXPORTER_OTLP_TIMEOUT", "2"},
                                           {"OTEL_BSP_SCHEDULE_DELAY", "3"}})
                                .value();
  EXPECT_EQ(settings.exporter.metrics_interval, std::chrono::milliseconds(1));
  EXPECT_EQ(settings.exporter.timeout, std::chrono::milliseconds(2));
  EXPECT_EQ(settings.exporter.batch_delay, std::chrono::milliseconds(3));
}

TEST(OtlpSettings, unsupported_values_give_a_warning_without_secrets) {
  const std::pair<std::string, std::string> cases[] = {{"OTEL_EXPORTER_OTLP_HEADERS", "Bearer hunter2"},
                                                       {"OTEL_EXPORTER_OTLP_HEADERS", "Authorization: hunter2=="},
                                                       {"OTEL_EXPORTER_OTLP_HEADERS", "key=hunter2%0D%0Ax"},
                                                       {"OTEL_RESOURCE_ATTRIBUTES", "a=%zz"},
                                                       {"OTEL_EXPORTER_OTLP_PROTOCOL", "http/json"},
                                                       {"OTEL_EXPORTER_OTLP_COMPRESSION", "lz4"},
                                                       {"OTEL_EXPORTER_OTLP_TIMEOUT", "10s"},
                                                       {"OTEL_METRICS_EXPORTER", "prometheus"},
                                                       {"OTEL_TRACES_SAMPLER", "xray"},
                                                       {"OTEL_TRACES_SAMPLER_ARG", "nan"}};
  for (const auto& [name, value] : cases) {
    OtelVariables variables{{"OTEL_LOGS_EXPORTER", "otlp"}, {"OTEL_TRACES_SAMPLER", "traceidratio"}};
    variables[name] = value;
    const Settings settings = settings_from(variables).value();
    ASSERT_EQ(settings.warnings.size(), 1U) << value;
    EXPECT_TRUE(settings.warnings[0].starts_with(name)) << settings.warnings[0];
    EXPECT_FALSE(settings.warnings[0].contains("hunter2"));
    EXPECT_TRUE(settings.traces.value().request.headers.empty());
  }
}

TEST(OtlpSettings, an_unusable_url_or_certificate_is_an_error_that_names_the_variable) {
  for (const char* name :
       {"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "OTEL_EXPORTER_OTLP_CERTIFICATE", "OTEL_EXPORTER_OTLP_CLIENT_KEY"}) {
    const Result<Settings> settings = settings_from({{name, "/no/such/file"}}, "https://a");
    ASSERT_FALSE(settings) << name;
    EXPECT_TRUE(settings.error().message().contains(name)) << settings.error().message();
  }
}

TEST(OtlpSettings, credentials_in_a_url_are_refused_and_not_printed) {
  for (const char* url : {"https://user:hunter2@a/otlp", "user:hunter2@a", "https://a/?key=hunter2"}) {
    const Result<Settings> settings = settings_from({}, url);
    ASSERT_FALSE(settings) << url;
    EXPECT_FALSE(settings.error().message().contains("hunter2")) << settings.error().message();
  }
}

TEST(OtlpSettings, limits_apply_even_without_export) {
  const OtelVariables variables{
      {"OTEL_ATTRIBUTE_COUNT_LIMIT", "1"},        {"OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT", "2"},
      {"OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT", "3"}, {"OTEL_SPAN_EVENT_COUNT_LIMIT", "4"},
      {"OTEL_SPAN_LINK_COUNT_LIMIT", "5"},        {"OTEL_BSP_MAX_QUEUE_SIZE", "16384"},
      {"OTEL_BLRP_MAX_QUEUE_SIZE", "7"},          {"SKERRY_MAX_SERIES_PER_METRIC", "8"},
      {"SKERRY_MAX_LOG_MESSAGE_BYTES", "9"},      {"OTEL_LOGRECORD_ATTRIBUTE_VALUE_LENGTH_LIMIT", "10"}};
  const telemetry::TelemetryOptions options = settings_from(variables, "none").value().limits.applied_to({});
  EXPECT_EQ(options.span_limits.max_attributes, 2U);
  EXPECT_EQ(options.span_limits.max_attribute_bytes, 3U);
  EXPECT_EQ(options.span_limits.max_events, 4U);
  EXPECT_EQ(options.log.max_message_bytes, 9U);
  EXPECT_EQ(options.log.max_field_bytes, 10U);
  EXPECT_EQ(options.span_limits.max_links, 5U);
  EXPECT_EQ(options.span_queue.items, 16384U);
  EXPECT_EQ(options.span_queue.bytes, 64U << 20);
  EXPECT_EQ(options.log_queue.items, 7U);
  EXPECT_EQ(options.metrics.max_series_per_metric, 8U);
}

TEST(OtlpSettings, an_invalid_limit_is_ignored_with_a_warning) {
  for (const char* value : {"0", "-1", "many", "1000001"}) {
    const Settings settings = settings_from({{"SKERRY_MAX_SERIES_PER_METRIC", value}}).value();
    EXPECT_EQ(settings.limits.max_series_per_metric, telemetry::kMaxSeriesPerMetric);
    EXPECT_EQ(settings.warnings.size(), 1U) << value;
  }
}

}  // namespace
}  // namespace skerry::otlp
