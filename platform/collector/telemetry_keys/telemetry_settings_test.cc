// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/telemetry_settings.h"

#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include <fstream>

#include "skerry/config/yaml.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::collector {
namespace {

Result<TelemetrySettings> telemetry_from(std::string_view yaml, const std::filesystem::path& folder = {}) {
  return read_telemetry_settings(config::parse_yaml_as_strings(yaml).value(), folder);
}

TEST(TelemetrySettings, reads_durations_sizes_and_secrets) {
  const disk::TemporaryDirectory folder;
  std::ofstream(folder.path() / "token") << "s3cret\r\n";
  const Result<TelemetrySettings> settings = telemetry_from(R"(
metrics:
  retention: 1d12h
  quota: 1.5 GiB
  services: {order: {quota: 500MB}, cart: {max_series: 7}}
  scrape:
    interval: ${SKERRY_TEST_UNSET_INTERVAL:-2.5s}
    targets: {job: node, url: "127.0.0.1:9100", bearer_token: "file:token"}
)",
                                                            folder.path());
  ASSERT_TRUE(settings) << settings.error().message();
  const MetricsSettings& metrics = settings->metrics;
  EXPECT_EQ(metrics.retention, std::chrono::hours(36));
  EXPECT_EQ(metrics.quota.value, 1536U << 20);
  EXPECT_EQ(metrics.services.at("order").quota, ByteSize{500'000'000});
  EXPECT_EQ(metrics.services.at("cart").max_series, 7U);
  EXPECT_EQ(metrics.scrape.interval.count(), 2500);
  EXPECT_EQ(metrics.scrape.targets.at(0).bearer_token.value, "s3cret");
  EXPECT_TRUE(telemetry_from("metrics:"));
}

TEST(TelemetrySettings, the_defaults_report_trouble_and_leave_room_on_the_disk) {
  const TelemetrySettings settings = telemetry_from("metrics:").value();
  EXPECT_TRUE(settings.alerts.problems.enabled);
  EXPECT_TRUE(settings.alerts.generated_rules.platform);
  EXPECT_EQ(settings.min_free_space.value, 512U << 20U);
}

TEST(TelemetrySettings, what_keeps_the_counts_of_otlp_senders_cannot_be_turned_off) {
  for (const std::string key : {"derive_instance", "zero_at_start", "keep_clashing_attributes"}) {
    EXPECT_TRUE(telemetry_from("metrics: {otlp: {" + key + ": true}}"));
    const Result<TelemetrySettings> refused = telemetry_from("metrics: {otlp: {" + key + ": false}}");
    ASSERT_FALSE(refused) << key;
    EXPECT_TRUE(refused.error().message().contains(key + ": cannot be turned off")) << refused.error().message();
  }
}

TEST(TelemetrySettings, an_error_names_the_field) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"metric: {}", "telemetry.metric: unknown field (did you mean metrics?); the keys here are "},
      {"max_export_size: 16", "telemetry.max_export_size: expected 1MiB to 256MiB"},
      {"max_export_size: 1GiB", "telemetry.max_export_size: expected 1MiB to 256MiB"},
      {"metrics: {retention: 15}", "telemetry.metrics.retention: expected a duration"},
      {"metrics: {retention: -1d}", "telemetry.metrics.retention: expected a duration"},
      {"metrics: {retention: 99y}", "telemetry.metrics.retention: expected at most 34y"},
      {"metrics: {quota: 2000TiB}", "telemetry.metrics.quota: expected at most 1024TiB"},
      {"metrics: {quota: lots}", "telemetry.metrics.quota: expected a size"},
      {"metrics: {quota: 512}", "telemetry.metrics.quota: expected at least 64KiB"},
      {"metrics: {max_series: -1}", "telemetry.metrics.max_series: expected an integer"},
      {"metrics: {scrape: {metric_relabel_configs: {action: drop, regex: '('}}}",
       "telemetry.metrics.scrape.metric_relabel_configs.regex: invalid regular expression"},
      {"metrics: {scrape: {metric_relabel_configs: [{target_label: a, replacement: '${1}'}]}}",
       "telemetry.metrics.scrape.metric_relabel_configs[0].replacement: in this file, ${...} is an environment"},
      {"metrics: {scrape: {targets: [{job: a, url: 'a:1', tls_config: {server_name: b}}]}}",
       "telemetry.metrics.scrape.targets[0].tls_config: has no effect"},
      {"metrics: {scrape: {targets: [{job: a, url: 'a:1', bearer_token: t, basic_auth: {username: u}}]}}",
       "telemetry.metrics.scrape.targets[0].bearer_token: cannot be combined"},
      {"metrics: {scrape: 5s}", "telemetry.metrics.scrape: expected a mapping"},
      {"metrics: {scrape: {targets: [{job: a}]}}", "telemetry.metrics.scrape.targets[0].url: this field is required"}};
  for (const auto& [yaml, message] : cases) {
    const Result<TelemetrySettings> settings = telemetry_from(yaml);
    ASSERT_FALSE(settings) << yaml;
    EXPECT_TRUE(settings.error().message().starts_with(message)) << settings.error().message();
  }
}

TEST(TelemetrySettings, a_secret_follows_its_file) {
  const disk::TemporaryDirectory folder;
  for (const std::string reference : {"file:token", "${file:token}"}) {
    std::ofstream(folder.path() / "token") << "old\n";
    const std::string text = "metrics: {scrape: {targets: {job: a, url: 'a:1', bearer_token: '" + reference + "'}}}";
    Secret token = telemetry_from(text, folder.path()).value().metrics.scrape.targets.at(0).bearer_token;
    EXPECT_FALSE(token.reread());
    std::ofstream(folder.path() / "token") << "new\n";
    EXPECT_TRUE(token.reread());
    std::ofstream(folder.path() / "token") << "";
    EXPECT_FALSE(token.reread());
    std::filesystem::remove(folder.path() / "token");
    EXPECT_FALSE(token.reread());
    EXPECT_EQ(token.value, "new") << reference;
  }
}

}  // namespace
}  // namespace skerry::platform::collector
