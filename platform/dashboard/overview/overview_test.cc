// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/overview.h"

#include <gtest/gtest.h>

namespace skerry::platform::dashboard {
namespace {

using Titles = std::vector<std::string>;

ServiceView probed(const std::string& name, const std::vector<std::string>& healths) {
  ServiceView service;
  service.name = name;
  for (const std::string& health : healths) {
    InstanceView& instance = service.instances.emplace_back();
    instance.id = name + "-1";
    instance.health = health;
  }
  return service;
}

Overview overview_at(OverviewFacts facts) {
  FirstSeen first_seen;
  return overview_of(std::move(facts), first_seen, "12:00");
}

Titles titles_of(const Overview& overview) {
  Titles titles;
  for (const Problem& problem : overview.problems) titles.push_back(problem.title);
  return titles;
}

TEST(Overview, says_in_one_sentence_how_the_services_are) {
  OverviewFacts facts;
  EXPECT_EQ(overview_at(facts).summary, "No services are running");
  facts.registry.services = {probed("gateway", {"ready"}), probed("order", {"ready"})};
  facts.expected = {{"order"}, {"risk", "idle"}};
  EXPECT_EQ(overview_at(facts).summary, "All 3 services are healthy");
  facts.expected.push_back({"points", "starting"});
  EXPECT_EQ(overview_at(facts).summary, "3 of 4 services are healthy");
  facts.problems = {{.id = "lag", .service = "order"}};
  const Overview troubled = overview_at(facts);
  EXPECT_EQ(troubled.summary, "1 problem");
  EXPECT_FALSE(troubled.services.at(1).healthy);
}

TEST(Overview, lists_the_worst_first_and_then_the_oldest) {
  OverviewFacts facts;
  facts.problems = {{"a", Severity::kWarning, "dead letter", "", "09:00"},
                    {"b", Severity::kCritical, "down now"},
                    {"c", Severity::kError, "failing"},
                    {"d", Severity::kCritical, "down long ago", "", "10:00"}};
  EXPECT_EQ(titles_of(overview_at(facts)), (Titles{"down long ago", "down now", "failing", "dead letter"}));
}

TEST(Overview, dates_a_problem_from_when_it_was_first_seen_without_interruption) {
  OverviewFacts facts;
  facts.problems = {{"a"}};
  FirstSeen first_seen;
  (void)overview_of(facts, first_seen, "12:00");
  EXPECT_EQ(overview_of(facts, first_seen, "12:01").problems.at(0).since, "12:00");
  (void)overview_of({}, first_seen, "12:02");
  EXPECT_EQ(overview_of(facts, first_seen, "12:03").problems.at(0).since, "12:03");
}

TEST(Overview, reports_the_services_that_nobody_supervises) {
  OverviewFacts facts;
  facts.registry.services = {probed("frozen", {"unreachable"}), probed("half", {"ready", "not_ready"}),
                             probed("supervised", {"unreachable"}), probed("back", {"ready"})};
  facts.expected = {{"supervised", "starting"}, {"risk", "idle"}};
  facts.vanished = {{"gone", "11:00"}, {"risk", ""}, {"back", ""}, {"retired", ""}};
  facts.alerts = {{"1", {{"alertname", "ServiceDown"}, {"service", "retired"}}, {}, "", true}};
  EXPECT_EQ(titles_of(overview_at(facts)),
            (Titles{"gone has disappeared", "frozen does not respond", "half has 1 of 2 instances ready"}));
}

TEST(Overview, does_not_miss_a_service_that_was_removed_from_the_project) {
  OverviewFacts facts;
  facts.expected = {{"order"}, {"old", "removed"}};
  facts.vanished = {{"old", "11:00"}};
  facts.alerts = {{"1", {{"alertname", "ServiceDown"}, {"service", "old"}}}};
  EXPECT_EQ(overview_at(facts).summary, "order is healthy");
}

TEST(Overview, counts_alerts_unless_they_are_silenced_or_repeat_a_known_state) {
  OverviewFacts facts;
  facts.expected = {{"risk", "idle"}};
  facts.alerts = {{"1", {{"alertname", "ServiceDown"}, {"service", "risk"}}},
                  {"2", {{"alertname", "Quiet"}}, {}, "", true},
                  {"3", {{"alertname", "DiskFull"}}}};
  const Overview overview = overview_at(facts);
  EXPECT_EQ(titles_of(overview), Titles{"DiskFull is firing"});
  EXPECT_EQ(overview.alerts.size(), 3U);
}

TEST(Overview, counts_problems_beyond_those_that_it_lists) {
  OverviewFacts facts;
  for (std::size_t index = 0; index <= kMaxListedProblems; ++index) facts.problems.push_back({std::to_string(index)});
  const Overview overview = overview_at(facts);
  EXPECT_EQ(overview.summary, "1001 problems");
  EXPECT_EQ(overview.problems.size(), kMaxListedProblems);
}

}  // namespace
}  // namespace skerry::platform::dashboard
