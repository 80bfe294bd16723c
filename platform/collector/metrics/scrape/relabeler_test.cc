// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/scrape/relabeler.h"

#include <gtest/gtest.h>

#include "platform/collector/metrics/scrape/target_finder.h"

namespace skerry::platform::collector {
namespace {

using enum RelabelAction;

std::string after(const std::vector<RelabelRule>& rules) {
  Labels labels{{"a", "foo"}, {"b", "Bar"}, {"meta_c", "foo"}};
  const Result<Relabeler> relabeler = Relabeler::make(rules);
  if (!relabeler) return std::string(relabeler.error().message());
  return relabeler->apply(labels) ? labels.to_string() : "dropped";
}

TEST(Relabeler, replaces_only_where_the_whole_text_matches) {
  EXPECT_EQ(after({{.source_labels = {"a", "no", "b"},
                    .regex = "f(.*);;(?P<x>.*)",
                    .target_label = "${x}_",
                    .replacement = "$1-$2"}}),
            R"({Bar_="oo-Bar", a="foo", b="Bar", meta_c="foo"})");
  EXPECT_EQ(after({{.source_labels = {"a"}, .regex = "fo", .target_label = "a", .replacement = "x"}}), after({}));
  EXPECT_EQ(after({{.target_label = "meta_c", .replacement = ""},
                   {.action = kLowercase, .source_labels = {"b"}, .target_label = "a"},
                   {.action = kUppercase, .source_labels = {"a"}, .target_label = "b"}}),
            R"({a="bar", b="BAR"})");
}

TEST(Relabeler, keeps_and_drops) {
  EXPECT_EQ(after({{.action = kKeep, .source_labels = {"a"}, .regex = "f"}}), "dropped");
  EXPECT_EQ(after({{.action = kKeep, .source_labels = {"a"}, .regex = "x|f.*"}}), after({}));
  EXPECT_EQ(after({{.action = kDrop, .source_labels = {"no"}, .regex = ""}}), "dropped");
  EXPECT_EQ(after({{.action = kKeepequal, .source_labels = {"a"}, .target_label = "b"}}), "dropped");
  EXPECT_EQ(after({{.action = kDropequal, .source_labels = {"a"}, .target_label = "meta_c"}}), "dropped");
  EXPECT_EQ(after({{.action = kLabeldrop}}), "dropped");
}

TEST(Relabeler, works_on_names_and_hashes) {
  EXPECT_EQ(after({{.action = kLabelmap, .regex = "meta_(.+)"}, {.action = kLabelkeep, .regex = "[b-z]"}}),
            R"({b="Bar", c="foo"})");
  // MD5("foo") ends in edef654fccc4a4d8.
  EXPECT_EQ(after({{.action = kHashmod, .source_labels = {"a"}, .target_label = "b", .modulus = 0x10000},
                   {.action = kLabeldrop, .regex = "a|meta.*"}}),
            R"({b="42200"})");
}

TEST(Relabeler, refuses_rules_that_cannot_work) {
  EXPECT_TRUE(after({{.action = kDrop, .regex = "("}}).contains("invalid regular expression"));
  EXPECT_TRUE(after({{.source_labels = {"a"}}}).contains("target_label"));
  EXPECT_TRUE(after({{.action = kHashmod, .target_label = "a"}}).contains("modulus"));
  EXPECT_TRUE(after({{.action = kLabeldrop, .source_labels = {"a"}}}).contains("source_labels"));
}

TEST(Relabeler, changes_the_url_and_times_of_a_target) {
  ScrapeSettings settings;
  settings.targets = {{.job = "probe",
                       .url = "site:443/probe?module=tcp&key=a&key=b",
                       .relabel_configs = {{.source_labels = {"__address__"}, .target_label = "__param_target"},
                                           {.source_labels = {"__param_module"}, .target_label = "module"},
                                           {.target_label = "__address__", .replacement = "prober:9115"},
                                           {.target_label = "__scrape_interval__", .replacement = "1m"}}}};
  const ScrapeTarget target = TargetFinder::make(settings)->targets({}, 0).at(1);
  EXPECT_EQ(target.url, "http://prober:9115/probe?module=tcp&key=a&key=b&target=site%3A443");
  EXPECT_EQ(target.labels.to_string(), R"({instance="prober:9115", job="probe", module="tcp"})");
  EXPECT_EQ(target.interval, std::chrono::minutes(1));
  EXPECT_FALSE(target.discovered.to_string().contains("key"));
  settings.targets[0].relabel_configs.push_back({.target_label = "__address__", .replacement = "http://prober"});
  EXPECT_TRUE(
      TargetFinder::make(settings).error().message().contains("targets[0]: after relabel_configs, __address__"));
}

TEST(Relabeler, decides_for_each_address_of_a_name) {
  ScrapeSettings settings;
  settings.targets = {
      {.job = "a",
       .url = "dns+https://pods:90",
       .relabel_configs = {{.action = kDrop, .source_labels = {"__address__"}, .regex = "127.0.0.2:.*"}}}};
  TargetFinder finder = TargetFinder::make(settings).value();
  finder.set_addresses(finder.dns_names().at(0),
                       {*net::Address::from_ip("127.0.0.1", 90), *net::Address::from_ip("127.0.0.2", 90)});
  const std::vector<ScrapeTarget> targets = finder.targets({}, 0);
  EXPECT_EQ(targets.at(1).url, "https://127.0.0.1:90/metrics");
  EXPECT_EQ(targets.at(2).kind, ScrapeTarget::Kind::kDropped);
}

}  // namespace
}  // namespace skerry::platform::collector
