// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/alerts/alert_list.h"

#include <gtest/gtest.h>

namespace skerry::platform::dashboard {
namespace {

std::string charted(std::string_view rule) {
  const AlertChart chart = chart_of_rule(rule);
  return chart.threshold ? fmt::format("{} | {}", chart.query, *chart.threshold) : chart.query;
}

TEST(AlertList, charts_what_a_rule_compares) {
  EXPECT_EQ(charted(R"(rate(a{b=~"x > 1 and \"y"}[5m]) >= 0.5)"), R"(rate(a{b=~"x > 1 and \"y"}[5m]) | 0.5)");
  EXPECT_EQ(charted("a[1h]\n  / b > 0.0144\nand c > 2\nand(d >= 20)"), "a[1h]\n  / b | 0.0144");
  EXPECT_EQ(charted("(a or b) < -1e3 unless c"), "(a or b) | -1000");
}

TEST(AlertList, charts_other_rules_as_they_are) {
  for (const char* rule :
       {"absent(up == 1)", "a > 1 or b > 2", "a < b + 512", "a > (1)", "a > bool 1", "a # > 1", "'"}) {
    EXPECT_EQ(charted(rule), rule);
  }
}

AlertFacts slow_and_full() {
  const AlertLabels slow{{"alertname", "Slow"}, {"service", "web"}};
  AlertFacts facts;
  facts.rules = {{.name = "Slow", .query = "other > 9", .labels = {{"service", "db"}}},
                 {.name = "Slow",
                  .query = "latency > 1",
                  .labels = {{"service", "web"}},
                  .annotations = {{"summary", "web is slow"}, {"description", "{{ $value }}"}},
                  .alerts = {{slow, {}, "firing"}}},
                 {.name = "Full", .alerts = {{{{"alertname", "Full"}, {"job", "disk"}}, {}, "pending"}}}};
  facts.notified = {
      {.fingerprint = "f1", .labels = slow, .annotations = {{"logs", "x"}}, .status = {.inhibitedBy = {"f2"}}},
      {.fingerprint = "f2", .labels = {{"alertname", "Posted"}}, .annotations = {{"logs", "x"}}}};
  facts.notified[0].labels["site"] = "eu";
  const auto at = [](int second) { return std::chrono::sys_seconds(std::chrono::seconds(second)); };
  facts.steps = {at(0), at(100), std::chrono::seconds(10)};
  facts.history = {{slow, {{at(20), 1}, {at(30), 1}, {at(90), 1}, {at(100), 1}}}};
  return facts;
}

TEST(AlertList, has_each_alert_once_and_its_earlier_episodes) {
  const std::vector<ListedAlert> alerts = alerts_of(slow_and_full());
  std::string text;
  for (const ListedAlert& alert : alerts) text += fmt::format("{} {} {}; ", alert.state, alert.name, alert.service);
  ASSERT_EQ(text, "firing Posted ; inhibited Slow web; pending Full disk; resolved Slow web; ");
  EXPECT_EQ(alerts[0].annotations.size(), 1U);
  EXPECT_TRUE(alerts[1].annotations.empty());
  EXPECT_EQ(alerts[1].id, alerts[3].id) << "an external label changes the id";
  EXPECT_EQ(alerts[1].chart->query, "latency");
  EXPECT_EQ(alerts[3].since + " " + *alerts[3].until, "1970-01-01T00:00:10.000Z 1970-01-01T00:00:30.000Z");
  EXPECT_EQ(alerts[3].annotations, (AlertLabels{{"summary", "web is slow"}}));
}

}  // namespace

}  // namespace skerry::platform::dashboard
