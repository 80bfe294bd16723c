// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/rules/generated_rules.h"

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "platform/collector/alerts/rules/rule_group.h"
#include "platform/collector/metrics/promql/memory_storage.h"

namespace skerry::platform::collector::alerts {
namespace {

class PlatformRulesTest : public ::testing::Test {
 protected:
  using Names = std::set<std::string>;
  /// The value of each series, by the seconds since the start.
  using Scraped = std::map<std::string, std::function<double(double)>>;

  static auto constant(double value) {
    return [value](double) { return value; };
  }
  static double growing(double seconds) { return seconds; }
  static double once(double seconds) { return seconds < 240 ? 0 : 1; }

  /// The alerts that fire in ten minutes, with their summaries in summaries_.
  Names fired(const Scraped& scraped) {
    RuleGroup group(parse_rule_file(generate_rule_files(settings_).back()).value().at(0));
    promql::MemoryStorage storage;
    Names names;
    for (Timestamp time = 0; time <= 600'000; time += 30'000) {
      for (const auto& [series, value] : scraped) {
        Labels labels{{"job", "shop"}};
        const std::vector<Matcher> matchers = promql::parse_selector(series).value();
        for (const Matcher& matcher : matchers) labels.set(matcher.name(), matcher.value());
        storage.add(labels, {time, value(static_cast<double>(time) / 1000)});
      }
      for (const Alert& alert : group.evaluate(storage, time + 29'000, {})) {
        names.emplace(alert.labels.get(kAlertNameLabel));
        summaries_.emplace(alert.annotations.get("summary"));
        for (const Label& text : alert.annotations) EXPECT_FALSE(text.value.contains("<error")) << text.value;
      }
      for (const RuleState& state : group.rules()) EXPECT_EQ(state.error, "") << state.rule.name;
    }
    return names;
  }
  static Scraped certificate(std::function<double(double)> start, std::function<double(double)> expiry) {
    return {{"tls_certificate_start_timestamp_seconds{file='a.crt'}", std::move(start)},
            {"tls_certificate_expiry_timestamp_seconds{file='a.crt'}", std::move(expiry)}};
  }

  AlertSettings settings_;
  Names summaries_;
};

TEST_F(PlatformRulesTest, each_trouble_raises_its_alert) {
  const std::map<std::string, std::string> counters{
      {"skerry_collector_failed_writes_total{store='metrics'}", "CollectorCannotWrite"},
      {"skerry_collector_dropped_samples_total{reason='series_limit'}", "CollectorDropsSamples"},
      {"skerry_collector_dropped_samples_total{reason='out_of_order'}", "CollectorDropsSamples"},
      {"skerry_collector_log_lines_total{outcome='rejected'}", "CollectorDropsLogLines"},
      {"skerry_collector_spans_total{outcome='rejected'}", "CollectorDropsSpans"},
      {"skerry_collector_unmeasured_spans_total{reason='limit'}", "CollectorDropsSpans"},
      {"skerry_collector_elasticsearch_lines_total{outcome='dropped'}", "ElasticsearchMissesLogLines"},
      {"skerry_collector_unreadable_total{unit='records'}", "CollectorRefusesData"},
      {"skerry_collector_skipped_targets", "CollectorSkipsTargets"},
      {"skerry_collector_elasticsearch_failed_requests_total", "ElasticsearchFailing"},
      {"skerry_rule_evaluation_failures_total", "RulesFailing"},
      {"skerry_rule_group_iterations_missed_total", "RulesLate"},
      {"skerry_rule_files_invalid", "RulesFailing"},
      {"skerry_alert_notifications_total{outcome='failed', receiver='team'}", "NotificationsFailing"},
      {"skerry_alertmanager_posts_total{outcome='failed'}", "NotificationsFailing"},
      {"skerry_otlp_dropped_total", "ServiceDropsTelemetry"},
      {"skerry_config_stale", "ConfigurationStale"},
      {"skerry_resource_stale", "ResourceStale"},
      {"skerry_config_bus_down", "ConfigurationBusDown"},
      {"skerry_queue_lost_tasks_total", "TasksLost"},
      {"skerry_outbox_oldest_seconds", "OutboxStuck"},
      {"skerry_queue_outbox_oldest_seconds", "TaskOutboxStuck"},
      {"tls_reload_failures_total{file='a.crt'}", "CertificateUnusable"}};
  for (const auto& [series, name] : counters) EXPECT_EQ(fired({{series, growing}}), Names{name}) << series;
  EXPECT_EQ(fired({{"skerry_collector_disk_free_bytes", constant(9e8)},
                   {"skerry_collector_min_free_bytes", constant(512 << 20)}}),
            Names{"CollectorDiskLow"});
  EXPECT_EQ(fired(certificate(constant(-80 * 86400), constant(10 * 86400))), Names{"CertificateExpiring"});
  EXPECT_EQ(fired(certificate(constant(-20 * 3600), constant(4 * 3600))), Names{"CertificateExpiring"});
  EXPECT_EQ(fired(certificate(constant(-86400), constant(0))), Names{"CertificateExpired"});
  EXPECT_TRUE(summaries_.contains("The collector cannot store metrics"));
  EXPECT_TRUE(summaries_.contains("Alerts do not reach team"));
}

TEST_F(PlatformRulesTest, a_late_consumer_is_stuck_unless_it_is_paused_or_catches_up) {
  const std::string oldest = "skerry_events_oldest_unhandled_seconds{group='payment'}";
  EXPECT_EQ(fired({{oldest, growing}}), Names{"ConsumerStuck"});
  EXPECT_EQ(fired({{oldest, growing}, {"skerry_events_paused{group='payment'}", constant(1)}}), Names());
  EXPECT_EQ(fired({{oldest, [](double now) { return 86400 - 10 * now; }}}), Names());
}

TEST_F(PlatformRulesTest, damage_is_reported_even_if_it_was_found_before_the_first_scrape) {
  for (const char* series : {"skerry_collector_damaged_series_files_total", "skerry_collector_damaged_log_blocks_total",
                             "skerry_collector_damaged_span_bytes_total"}) {
    EXPECT_EQ(fired({{series, once}}), Names{"CollectorFilesDamaged"}) << series;
    EXPECT_EQ(fired({{series, constant(1)}}), Names{"CollectorFilesDamaged"}) << series;
    EXPECT_EQ(fired({{series, constant(0)}}), Names()) << series;
  }
}

TEST_F(PlatformRulesTest, a_healthy_platform_is_quiet) {
  EXPECT_EQ(fired({{"skerry_collector_disk_free_bytes", constant(2e9)},
                   {"skerry_collector_min_free_bytes", constant(512 << 20)},
                   {"skerry_collector_failed_writes_total", constant(3)},
                   {"skerry_collector_dropped_samples_total{reason='duplicate'}", growing},
                   {"skerry_collector_dropped_samples_total{reason='out_of_order'}", once},
                   {"skerry_collector_spans_total{outcome='forgotten'}", growing},
                   {"skerry_collector_log_lines_total{outcome='expired'}", growing},
                   {"skerry_outbox_oldest_seconds", constant(2)},
                   {"skerry_rule_group_iterations_missed_total", once},
                   {"tls_reload_failures_total", once}}),
            Names());
  // As under platform.mtls: dated five minutes back, and renewed soon after half of the lifetime.
  for (const double lifetime : {2.0, 60.0, 86400.0}) {
    EXPECT_EQ(fired(certificate([=](double now) { return now - 0.6 * lifetime - 300; },
                                [=](double now) { return now + 0.4 * lifetime; })),
              Names())
        << lifetime;
  }
}

TEST_F(PlatformRulesTest, with_the_setting_off_only_a_store_that_cannot_write_is_reported) {
  settings_.generated_rules.platform = false;
  EXPECT_EQ(generate_rules(settings_), "groups: []\n");
  settings_.services = {{"order"}};
  EXPECT_EQ(parse_rule_file(generate_rules(settings_)).value().size(), 2U);
  EXPECT_EQ(fired({{"skerry_collector_failed_writes_total", growing}, {"skerry_outbox_oldest_seconds", growing}}),
            Names{"CollectorCannotWrite"});
}

}  // namespace
}  // namespace skerry::platform::collector::alerts
