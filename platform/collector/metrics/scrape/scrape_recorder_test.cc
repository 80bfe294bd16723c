// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/scrape/scrape_recorder.h"

#include "platform/collector/metrics/scrape/target_finder.h"
#include "platform/collector/testing/series_store_fixture.h"

namespace skerry::platform::collector {
namespace {

using namespace std::chrono_literals;
constexpr const char* kOrderJob = R"({job="order"})";

class ScrapeTest : public fixtures::SeriesStoreFixture {
 protected:
  Result<> record(ScrapeRecorder& recorder, std::string body) {
    pass(15s);
    return recorder.record(sample_time_now(), 0.01, ScrapedPage{std::move(body)});
  }
  static std::vector<std::string> lost_services(const std::vector<ScrapeTarget>& targets) {
    std::vector<std::string> names;
    for (const ScrapeTarget& target : targets) {
      if (target.kind == ScrapeTarget::Kind::kLostService) names.emplace_back(target.labels.get("service"));
    }
    return names;
  }

  const std::vector<discovery::Instance> order_{
      {.id = "o1", .service = "order", .address = "127.0.0.1:1", .admin_address = "127.0.0.1:2", .version = "v2"}};
};

TEST_F(ScrapeTest, an_instance_that_left_while_the_collector_was_down_goes_stale) {
  for (const char* instance : {"gone", "stays"}) {
    ScrapeRecorder recorder(*store_, {{"job", "order"}, {"service", "order"}, {"instance", instance}}, 100);
    ASSERT_TRUE(record(recorder, "memory 1\n"));
  }
  reopen();
  ASSERT_TRUE(end_departed_instances(*store_, {"stays"}, sample_time_now()));
  pass(std::chrono::seconds(1));
  EXPECT_TRUE(is_stale_marker(newest("memory").at(R"({instance="gone", job="order", service="order"})")));
  EXPECT_EQ(newest("memory").at(R"({instance="stays", job="order", service="order"})"), 1);
}

TEST_F(ScrapeTest, series_go_stale_when_they_vanish_the_scrape_fails_or_the_target_ends) {
  ScrapeRecorder recorder(*store_, {{"job", "order"}}, 100);
  const std::string timed = "timed 7 " + std::to_string(sample_time_now());
  ASSERT_TRUE(record(recorder, "a 1\nb 2\nc{job=\"x\",exported_job=\"y\"} 3\n" + timed));
  EXPECT_EQ(newest("c").at(R"({exported_exported_job="x", exported_job="y", job="order"})"), 3);
  EXPECT_EQ(newest("scrape_series_added").at(kOrderJob), 4);

  ASSERT_TRUE(record(recorder, "a 5\n"));
  EXPECT_EQ(newest("a").at(kOrderJob), 5);
  EXPECT_TRUE(is_stale_marker(newest("b").at(kOrderJob)));
  EXPECT_TRUE(is_stale_marker(newest("c").begin()->second));
  EXPECT_EQ(newest("timed").at(kOrderJob), 7);
  EXPECT_EQ(newest("up").at(kOrderJob), 1);

  EXPECT_EQ(record(recorder, "a 6\nbroken").error().message(), "line 2: expected a number");
  EXPECT_TRUE(is_stale_marker(newest("a").at(kOrderJob)));
  EXPECT_EQ(newest("up").at(kOrderJob), 0);

  ASSERT_TRUE(record(recorder, "a 8\n"));
  ASSERT_TRUE(recorder.end(sample_time_now() + 1));
  EXPECT_TRUE(is_stale_marker(newest("a").at(kOrderJob)));
  EXPECT_TRUE(is_stale_marker(newest("up").at(kOrderJob)));
}

TEST_F(ScrapeTest, relabelling_comes_before_the_sample_limit_and_decides_what_goes_stale) {
  const std::vector<RelabelRule> rules{
      {.action = RelabelAction::kDrop, .source_labels = {"__name__"}, .regex = "flood|up"},
      {.action = RelabelAction::kLabeldrop, .regex = "pid"}};
  ScrapeRecorder recorder(*store_, {{"job", "order"}}, 2, WriteOrigin::kScrape, {true, Relabeler::make(rules).value()});
  ASSERT_TRUE(record(recorder, "flood{u=\"1\"} 1\nflood{u=\"2\"} 1\na{pid=\"1\"} 1\nb{job=\"pushed\",pid=\"1\"} 2\n"));
  EXPECT_TRUE(newest("flood").empty());
  EXPECT_EQ(newest("b").at(R"({job="pushed"})"), 2);
  EXPECT_EQ(newest("scrape_samples_scraped").at(kOrderJob), 4);
  EXPECT_EQ(newest("scrape_samples_post_metric_relabeling").at(kOrderJob), 2);

  ASSERT_TRUE(record(recorder, "a{pid=\"2\"} 5\n"));
  EXPECT_EQ(recorder.warning(), "");
  EXPECT_EQ(newest("a").at(kOrderJob), 5);
  EXPECT_TRUE(is_stale_marker(newest("b").at(R"({job="pushed"})")));
  EXPECT_EQ(newest("up").at(kOrderJob), 1);
}

TEST_F(ScrapeTest, a_counter_of_requests_that_appears_between_two_scrapes_begins_at_zero) {
  const auto errors = [](const std::string& code) { return "grpc_server_handled_total{code=\"" + code + "\"} 40\n"; };
  const auto first_value = [this](const std::string& code) {
    return select({Matcher::equal("code", code)}).begin()->second.front().value;
  };
  ScrapeRecorder recorder(*store_, {{"job", "order"}}, 100);
  ASSERT_TRUE(record(recorder, errors("old")));
  ASSERT_TRUE(record(recorder, errors("old") + errors("new") + "other_total{code=\"other\"} 40\n"));
  EXPECT_EQ(recorder.warning(), "");
  EXPECT_EQ(first_value("new"), 0);
  EXPECT_EQ(first_value("old"), 40) << "the process may be much older than the first scrape";
  EXPECT_EQ(first_value("other"), 40);

  ASSERT_TRUE(record(recorder, errors("old") + errors("renamed")));
  EXPECT_EQ(first_value("renamed"), 40);
  ASSERT_FALSE(record(recorder, "broken"));
  ASSERT_TRUE(record(recorder, errors("unseen")));
  EXPECT_EQ(first_value("unseen"), 40);
}

TEST_F(ScrapeTest, up_is_recorded_even_at_the_series_limit) {
  settings_.max_series = 2;
  reopen();
  ScrapeRecorder recorder(*store_, {{"job", "order"}}, 100);
  ASSERT_TRUE(record(recorder, "a 1\nb 2\nc 3\n"));
  EXPECT_TRUE(newest("c").empty());
  EXPECT_EQ(newest("up").at(kOrderJob), 1);
}

TEST_F(ScrapeTest, a_service_without_instances_stays_a_target_for_a_while) {
  TargetFinder finder = TargetFinder::make({}).value();
  const ScrapeTarget target = finder.targets(order_, 1000).back();
  EXPECT_EQ(target.url, "http://127.0.0.1:2/metrics");
  EXPECT_EQ(target.labels.to_string(), R"({instance="o1", job="order", service="order", version="v2"})");
  EXPECT_EQ(lost_services(finder.targets({}, 2000)), std::vector<std::string>{"order"});
  EXPECT_TRUE(lost_services(finder.targets(order_, 3000)).empty());
  EXPECT_EQ(lost_services(finder.targets({}, 3'603'000)).size(), 1U);
  EXPECT_TRUE(lost_services(finder.targets({}, 3'603'001)).empty());
}

TEST_F(ScrapeTest, a_lost_service_is_remembered_across_a_restart) {
  ScrapeRecorder recorder(*store_, instance_labels(order_[0]), 100);
  ASSERT_TRUE(record(recorder, ""));
  pass(10min);
  TargetFinder finder = TargetFinder::make({}).value();
  ASSERT_TRUE(finder.recall(*store_, sample_time_now()));
  EXPECT_TRUE(lost_services(finder.targets({}, sample_time_now())).empty());
  EXPECT_EQ(lost_services(finder.targets({}, sample_time_now() + kRegistrationGrace)).size(), 1U);
}

TEST_F(ScrapeTest, static_targets_get_a_default_scheme_path_and_instance) {
  ScrapeSettings settings;
  settings.targets = {{"node", "db:9100"}, {"app", "https://app/actuator/prometheus", {{"instance", "blue"}}, 1s}};
  const std::vector<ScrapeTarget> targets = TargetFinder::make(settings)->targets({}, 0);
  EXPECT_EQ(targets.at(1).url, "http://db:9100/metrics");
  EXPECT_EQ(targets[1].labels.get("instance"), "db:9100");
  EXPECT_EQ(targets.at(2).url, "https://app/actuator/prometheus");
  EXPECT_EQ(targets[2].labels.get("instance"), "blue");
  EXPECT_EQ(targets[2].interval, 1s);
  settings.targets.push_back({"node", "db:9100/other"});
  EXPECT_TRUE(TargetFinder::make(settings).error().message().contains("targets[2]: an earlier target"));
  settings.targets.back().url = "db:port";
  EXPECT_TRUE(TargetFinder::make(settings).error().message().contains("targets[2].url"));
}

TEST_F(ScrapeTest, a_target_at_the_series_limit_is_told_so_and_keeps_its_request_metrics) {
  settings_.max_series = 10;
  reopen();
  ScrapeRecorder recorder(*store_, {{"job", "order"}}, 100);
  std::string flood;
  for (int user = 0; user < 30; ++user) flood += "cart_items{user=\"" + std::to_string(user) + "\"} 1\n";
  ASSERT_TRUE(record(recorder, flood));
  ASSERT_TRUE(record(recorder, flood + "http_server_request_duration_seconds_count{code=\"500\"} 3\n"));
  EXPECT_EQ(newest("http_server_request_duration_seconds_count").size(), 1U);
  EXPECT_TRUE(recorder.warning().starts_with("20 samples were dropped")) << recorder.warning();
  EXPECT_TRUE(recorder.warning().contains("max_series"));
  ASSERT_TRUE(record(recorder, "a 1\n"));
  EXPECT_EQ(recorder.warning(), "");
  EXPECT_EQ(newest("cart_items").size(), 10U);
}

TEST_F(ScrapeTest, instances_that_are_gone_leave_their_room_to_the_next) {
  settings_.max_series = 10;
  reopen();
  for (int start = 0; start < 20; ++start) {
    ScrapeRecorder recorder(*store_, {{"job", "order"}, {"instance", std::to_string(start)}}, 100);
    ASSERT_TRUE(record(recorder, "a 1\nb 2\nc 3\n"));
    ASSERT_TRUE(recorder.end(sample_time_now() + 1));
  }
  EXPECT_EQ(newest("c").size(), 20U);
  EXPECT_EQ(store_->statistics().active_series, 0U);
}

TEST(DnsTargets, each_address_is_a_target_and_a_name_without_any_stays_one) {
  ScrapeSettings settings;
  settings.targets = {{.job = "a", .url = "dns+pods:90/m"}};
  TargetFinder finder = TargetFinder::make(settings).value();
  const net::HostPort name = finder.dns_names().at(0);
  finder.set_addresses(name, {*net::Address::from_ip("127.0.0.1", 90), *net::Address::from_ip("::1", 90)});
  const std::vector<ScrapeTarget> targets = finder.targets({}, 0);
  ASSERT_EQ(targets.size(), 3U);
  EXPECT_EQ(targets[1].labels.get("instance"), "127.0.0.1:90");
  EXPECT_EQ(targets[2].url, "http://[::1]:90/m");
  finder.set_addresses(name, {});
  EXPECT_EQ(finder.targets({}, 0).back().url, "http://pods:90/m");
  settings.targets[0].url = "dns+pods";
  EXPECT_TRUE(TargetFinder::make(settings).error().message().contains("dns+host:port"));
}

}  // namespace
}  // namespace skerry::platform::collector
