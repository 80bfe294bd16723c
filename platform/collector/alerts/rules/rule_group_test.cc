// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/rules/rule_group.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "platform/collector/alerts/rules/rule_manager.h"
#include "platform/collector/alerts/rules/rule_unit_tests.h"
#include "platform/collector/metrics/promql/memory_storage.h"
#include "skerry/async/runtime.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::collector::alerts {
namespace {

using ::testing::HasSubstr;

constexpr Timestamp kRuleMinute = 60'000;

RuleGroupDefinition group_of(const std::string& fields) {
  const auto groups = parse_rule_file("groups: [{name: g, " + fields + "}]");
  EXPECT_TRUE(groups) << groups.error().message();
  return groups.value().front();
}

std::string refusal_of(std::string_view text) {
  const auto groups = parse_rule_file(text);
  return groups ? "accepted" : groups.error().message();
}

class RuleGroupTest : public ::testing::Test {
 protected:
  /// Sets the series `load` and evaluates. Returns "firing" or "resolved" for each reported alert.
  std::string step(RuleGroup& group, int minute, double load) {
    storage_.add({{"__name__", "load"}, {"job", "api"}}, {minute * kRuleMinute, load});
    std::string states;
    for (const Alert& alert : group.evaluate(storage_, minute * kRuleMinute, {})) {
      states += alert.is_firing() ? "firing" : "resolved";
    }
    return states;
  }

  std::vector<promql::Series> query(std::string_view text, int minute) {
    return promql::instant_query(storage_, promql::Expression::parse(text).value(), minute * kRuleMinute)
        .value()
        .series;
  }

  promql::MemoryStorage storage_;
};

TEST(RuleFile, names_the_line_the_field_and_the_cause) {
  const std::string head = "groups:\n- name: g\n  rules:\n  - alert: A\n";
  EXPECT_THAT(refusal_of(head + "    for: 1m\n    expr: rate(up)\n"), HasSubstr("line 6: groups[0].rules[0].expr: "));
  EXPECT_THAT(refusal_of(head + "    expr: up\n    fro: 1m\n"), HasSubstr("line 6: groups[0].rules[0].fro: unknown"));
  EXPECT_THAT(refusal_of(head), HasSubstr("line 4: groups[0].rules[0].expr: this field is required"));
  EXPECT_THAT(refusal_of(head + "    expr: up\n    labels:\n      a: '{{ $x }}'\n"),
              HasSubstr("line 7: groups[0].rules[0].labels.a: invalid template"));
  EXPECT_THAT(refusal_of("groups:\n- name: g\n- name: g\n"), HasSubstr("line 3: groups[1].name: another group"));
}

TEST(RuleFile, reads_files_as_editors_save_them) {
  EXPECT_EQ(refusal_of("\xef\xbb\xbfgroups:\r\n- name: g\r\n  rules:\r\n  - {record: a, expr: 1}"), "accepted");
  EXPECT_THAT(refusal_of("\xef\xbb\xbfgroups:\r\n- name: g\r\n  limit: x"), HasSubstr("line 3: groups[0].limit"));
  EXPECT_EQ(refusal_of("# nothing yet\n"), "accepted");
}

TEST_F(RuleGroupTest, a_recording_rule_stores_native_histograms) {
  const NativeHistogram histogram{.count = 2, .positive = {{1, 2}}};
  storage_.add({{"__name__", "wait"}}, {kRuleMinute, 0}, &histogram);
  RuleGroup group(group_of("rules: [{record: twice, expr: wait * 2}]"));
  step(group, 1, 0);
  EXPECT_TRUE(has_same_values(*query("twice", 1).at(0).histograms.at(0), {.count = 4, .positive = {{1, 4}}}));
}

TEST_F(RuleGroupTest, one_evaluation_without_the_condition_resets_for) {
  RuleGroup group(group_of("rules: [{alert: A, expr: load > 1, for: 2m}]"));
  EXPECT_EQ(step(group, 1, 2) + step(group, 2, 2) + step(group, 3, 0) + step(group, 4, 2) + step(group, 5, 2), "");
  EXPECT_EQ(query("ALERTS", 5).at(0).labels.get("alertstate"), "pending");
  EXPECT_EQ(step(group, 6, 2), "firing");
  EXPECT_EQ(query("ALERTS", 6).size(), 1U);
  EXPECT_EQ(query("ALERTS_FOR_STATE", 6).at(0).samples.at(0).value, 240);
  EXPECT_EQ(step(group, 7, 0), "resolved");
  EXPECT_TRUE(query("ALERTS or ALERTS_FOR_STATE", 7).empty());
}

TEST_F(RuleGroupTest, a_failing_evaluation_keeps_the_alert) {
  RuleGroup group(group_of("rules: [{alert: A, expr: 'load > on() group_left limit'}]"));
  storage_.add({{"__name__", "limit"}}, {0, 1});
  EXPECT_EQ(step(group, 1, 2), "firing");
  storage_.add({{"__name__", "limit"}, {"second", "yes"}}, {2 * kRuleMinute, 1});
  EXPECT_EQ(step(group, 2, 0), "firing");
  EXPECT_NE(group.rules()[0].error, "");
}

TEST_F(RuleGroupTest, query_offset_moves_queries_and_samples_back) {
  RuleGroup group(group_of("query_offset: 1m, labels: {team: a}, rules: [{record: copy, expr: load}]"));
  step(group, 1, 10);
  step(group, 2, 20);
  EXPECT_EQ(query(R"(copy{team="a"})", 1).at(0).samples.at(0).value, 10);
  EXPECT_EQ(query("timestamp(copy)", 2).at(0).samples.at(0).value, 60);
}

TEST_F(RuleGroupTest, a_rule_over_its_limit_fails_and_has_no_alerts) {
  RuleGroup group(group_of("limit: 1, rules: [{alert: A, expr: load}]"));
  EXPECT_EQ(step(group, 1, 1), "firing");
  storage_.add({{"__name__", "load"}, {"job", "web"}}, {2 * kRuleMinute, 1});
  EXPECT_EQ(step(group, 2, 1), "resolved");
  EXPECT_EQ(group.rules()[0].error, "2 alerts exceed the limit of 1; aggregate them, or raise the group's `limit`");
}

TEST_F(RuleGroupTest, for_continues_after_a_restart_without_the_outage) {
  const RuleGroupDefinition definition = group_of("rules: [{alert: A, expr: load > 1, for: 5m}]");
  const auto restarted = [&](int minute) {
    RuleGroup group(definition);
    EXPECT_TRUE(group.restore(storage_, minute * kRuleMinute));
    return group;
  };
  RuleGroup group = restarted(1);
  EXPECT_EQ(step(group, 1, 2) + step(group, 4, 2), "");
  group = restarted(30);
  EXPECT_EQ(step(group, 30, 2) + step(group, 31, 2), "");
  EXPECT_EQ(step(group, 32, 2), "firing");
  group = restarted(40);
  EXPECT_EQ(step(group, 40, 2), "firing");
  group = restarted(101);
  EXPECT_EQ(step(group, 101, 2), "") << "the outage was longer than an hour";
}

TEST_F(RuleGroupTest, a_long_interval_does_not_count_as_an_outage) {
  const RuleGroupDefinition definition = group_of("interval: 2h, rules: [{alert: A, expr: load > 1, for: 1h}]");
  RuleGroup before(definition);
  EXPECT_EQ(step(before, 120, 2), "");
  EXPECT_EQ(step(before, 240, 2), "firing");
  RuleGroup after(definition);
  EXPECT_TRUE(after.restore(storage_, 360 * kRuleMinute));
  EXPECT_EQ(step(after, 360, 2), "firing");
}

TEST_F(RuleGroupTest, keep_firing_for_holds_an_alert_through_a_restart) {
  const RuleGroupDefinition definition = group_of(
      "rules: [{alert: A, expr: load > 9, keep_firing_for: 1m, labels: {severity: high}},"
      " {alert: A, expr: load > 1, keep_firing_for: 10m, labels: {severity: low}},"
      " {alert: Pending, expr: load >= 0 < 3, for: 1h, keep_firing_for: 10m}]");
  RuleGroup before(definition);
  EXPECT_EQ(step(before, 1, 2), "firing");
  EXPECT_EQ(step(before, 2, 0), "firing");
  RuleGroup after(definition);
  EXPECT_TRUE(after.restore(storage_, 3 * kRuleMinute));
  EXPECT_EQ(step(after, 3, 0), "firing");
  EXPECT_EQ(step(after, 12, 0), "firing");
  EXPECT_EQ(step(after, 13, 0), "resolved");
}

TEST_F(RuleGroupTest, the_report_delay_of_an_alert_covers_two_evaluations_of_its_group) {
  const disk::TemporaryDirectory directory;
  std::ofstream(directory.path("rules.yaml")) << "groups: [{name: g, interval: 20m, rules: [{alert: A, expr: load}]}]";
  AlertSettings settings;
  settings.rule_files = {{directory.path("rules.yaml")}};
  RuleManager manager(settings, storage_, nullptr);
  ASSERT_TRUE(Runtime({.workers = 1}).run([&] { return manager.load(); }));
  EXPECT_GT(manager.report_delay("A"), std::chrono::minutes(40));
  EXPECT_EQ(manager.report_delay("B").count(), 0);
}

TEST_F(RuleGroupTest, a_reload_keeps_the_alerts_of_edited_rules_and_ends_those_of_removed_ones) {
  RuleGroup group(group_of("rules: [{record: copy, expr: load}, {alert: A, expr: load > 1, for: 1m}]"));
  EXPECT_EQ(step(group, 1, 9), "");
  group.redefine(group_of("rules: [{alert: A, expr: load > 5, for: 1m}]"));
  EXPECT_EQ(step(group, 2, 9), "firing");
  EXPECT_TRUE(query("copy", 2).empty());
  group.redefine({});
  EXPECT_EQ(step(group, 3, 9), "resolved");
  EXPECT_TRUE(query("ALERTS", 3).empty());
}

TEST(RuleUnitTests, expands_the_notation_of_series) {
  using Values = std::vector<std::optional<double>>;
  EXPECT_EQ(expand_series_values("1+2x2 _ -1-1x1  3x1 _x2 1e3").value(),
            (Values{1, 3, 5, std::nullopt, -1, -2, 3, 3, std::nullopt, std::nullopt, 1000}));
  EXPECT_TRUE(is_stale_marker(*expand_series_values("stale").value().at(0)));
  for (const char* text : {"1+2", "x3", "1x999999999", "1..2", "{{schema:0}}"}) {
    EXPECT_FALSE(expand_series_values(text)) << text;
  }
}

}  // namespace
}  // namespace skerry::platform::collector::alerts
