// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/notify/dispatcher.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>

#include "platform/collector/alerts/notify/alert_matchers.h"

namespace skerry::platform::collector::alerts {
namespace {

using namespace std::chrono_literals;

Labels burning(std::string name, std::string service, bool fast = true) {
  return {{"alertname", std::move(name)},
          {"service", std::move(service)},
          {"long_window", fast ? "1h" : "6h"},
          {"short_window", fast ? "5m" : "30m"}};
}

class DispatcherTest : public ::testing::Test {
 protected:
  DispatcherTest() {
    settings_.receivers = {{.name = "team"}, {.name = "pager"}};
    settings_.route.receiver = "team";
  }

  void start() { dispatcher_.emplace(settings_, std::vector<Destination>{{"team", "a"}, {"pager", "b", false}}); }
  void fire(Labels labels) { EXPECT_TRUE(dispatcher_->put({.labels = std::move(labels), .starts_at = now_}, now_)); }
  void resolve(Labels labels) {
    dispatcher_->put({.labels = std::move(labels), .starts_at = now_, .resolved_at = now_}, now_);
  }

  /// Lets the time pass, and returns the notifications as "receiver: +firing -resolved".
  std::string after(std::chrono::seconds duration, bool delivered = true) {
    std::vector<std::string> lines;
    for (const Timestamp end = now_ + duration.count() * 1000; now_ < end;) {
      now_ += 10'000;
      for (const Notification& notification : dispatcher_->due(silences_, now_)) {
        std::vector<std::string> names;
        for (const SharedAlert& alert : notification.alerts) {
          names.push_back(fmt::format("{}{}{}", alert->is_firing() ? '+' : '-', alert->labels.get("alertname"),
                                      alert->labels.get("service")));
        }
        std::ranges::sort(names);
        lines.push_back(fmt::format("{}: {}", notification.receiver, fmt::join(names, " ")));
        dispatcher_->finish(notification, delivered, now_);
      }
    }
    return fmt::format("{}", fmt::join(lines, "; "));
  }

  const Labels a_{{"alertname", "A"}};
  const Labels b_{{"alertname", "B"}};
  AlertSettings settings_;
  Silences silences_;
  Timestamp now_ = 1'000'000;
  std::optional<Dispatcher> dispatcher_;
};

TEST_F(DispatcherTest, waits_groups_repeats_and_resolves_once) {
  settings_.route.group_by.emplace();
  start();
  fire(a_);
  EXPECT_EQ(after(20s), "");
  fire(b_);
  EXPECT_EQ(after(10s), "team: +A +B");
  EXPECT_EQ(after(4h - 10s), "");
  EXPECT_EQ(after(10s), "team: +A +B");
  resolve(a_);
  EXPECT_EQ(after(5min), "team: +B -A");
  resolve(b_);
  EXPECT_EQ(after(9h), "team: -B");
  EXPECT_TRUE(dispatcher_->alerts().empty());
}

TEST_F(DispatcherTest, mute_times_hold_back_alerts_and_resolutions_of_one_route_until_they_end) {
  // The clock starts at 00:16 on Thursday, 1 January 1970.
  settings_.time_intervals = {{"days_off", {{.days_of_month = {{2, 3}}}}}, {"early", {{.times = {{{0}, {60}}}}}}};
  settings_.route.repeat_interval = 1000h;
  settings_.route.routes = {{.receiver = "pager", .continue_ = true, .active_time_intervals = {"early"}},
                            {.mute_time_intervals = {"days_off"}}};
  start();
  fire(a_);
  const std::string first = after(24h);
  EXPECT_TRUE(first == "pager: +A; team: +A" || first == "team: +A; pager: +A") << first;
  resolve(a_);
  EXPECT_EQ(after(1h), "");
  fire(b_);
  const AlertStatus status = dispatcher_->statuses(silences_, now_).at(0);
  std::set<std::vector<std::string>> reasons;
  for (const AlertStatus::Membership& group : status.groups) reasons.insert(group.muted_by);
  EXPECT_EQ(reasons, (std::set<std::vector<std::string>>{{"days_off"}, {"early"}}));
  EXPECT_EQ(after(22h), "");
  EXPECT_EQ(after(24h), "pager: +B");
  const std::string later = after(1h);
  EXPECT_TRUE(later == "team: +B; team: -A" || later == "team: -A; team: +B") << later;
}

TEST_F(DispatcherTest, short_flaps_notify_nobody) {
  start();
  fire(a_);
  resolve(a_);
  EXPECT_EQ(after(10min), "");
  fire(a_);
  EXPECT_EQ(after(1min), "team: +A");
  resolve(a_);
  fire(a_);
  EXPECT_EQ(after(10min), "");
}

TEST_F(DispatcherTest, routes_by_matchers_and_continues) {
  settings_.route.routes = {
      {.receiver = "pager", .matchers = {"alertname=~\"A|B\""}, .group_wait = 0s, .continue_ = true},
      {.matchers = {"alertname = B"}}};
  start();
  fire(a_);
  EXPECT_EQ(after(1min), "pager: +A");
  fire(b_);
  EXPECT_EQ(after(1min), "pager: +B; team: +B");
  resolve(b_);
  EXPECT_EQ(after(10min), "team: -B") << "the pager has send_resolved off";
}

TEST_F(DispatcherTest, a_failed_delivery_is_repeated_until_it_succeeds) {
  start();
  fire(a_);
  EXPECT_EQ(after(6min, false), "team: +A; team: +A");
  EXPECT_EQ(after(10min), "team: +A");
  resolve(a_);
  EXPECT_NE(after(1h, false), "");
  EXPECT_EQ(after(1h), "team: -A");
}

TEST_F(DispatcherTest, a_silence_mutes_until_it_ends_but_not_the_resolution) {
  start();
  silences_.push_back({"id", {Matcher::equal("alertname", "A")}, now_, now_ + 600'000});
  fire(a_);
  EXPECT_EQ(after(9min), "");
  EXPECT_EQ(dispatcher_->statuses(silences_, now_).at(0).silenced_by.at(0), "id");
  EXPECT_EQ(after(2min), "team: +A");
  silences_[0].ends_at = now_ + 6'000'000;
  resolve(a_);
  EXPECT_EQ(after(10min), "team: -A");
}

TEST_F(DispatcherTest, applies_inhibition_rules_within_equal_labels) {
  settings_.inhibit_rules = {{{"alertname=A"}, {"alertname=~A|B"}, {"service"}}};
  start();
  fire({{"alertname", "A"}, {"service", "1"}});
  fire({{"alertname", "B"}, {"service", "1"}});
  fire({{"alertname", "B"}, {"service", "2"}});
  EXPECT_EQ(after(10min), "team: +A1; team: +B2");
}

TEST_F(DispatcherTest, one_fault_gives_one_notification_also_while_it_fades) {
  start();
  dispatcher_->set_calls({{"Order", {"Cart"}}, {"Cart", {"Pay"}}});
  fire(burning("ServiceFailing", "Order"));
  fire(burning("ServiceSlow", "Pay"));
  EXPECT_EQ(after(1min), "team: +ServiceSlowPay");
  fire(burning("ServiceFailing", "Pay"));
  fire(burning("ServiceSlow", "Pay", false));
  EXPECT_EQ(after(20min), "");
  resolve(burning("ServiceSlow", "Pay"));
  resolve(burning("ServiceFailing", "Pay"));
  EXPECT_EQ(after(5min), "team: -ServiceSlowPay");
  EXPECT_EQ(after(5min), "team: +ServiceFailingOrder") << "it has outlasted its short window, so it has its own cause";
  resolve(burning("ServiceSlow", "Pay", false));
  EXPECT_EQ(after(1h), "");
}

TEST_F(DispatcherTest, a_lesser_alert_or_a_cycle_explains_nothing) {
  start();
  dispatcher_->set_calls({{"1", {"2"}}, {"3", {"4"}}, {"4", {"3"}}});
  fire(burning("ServiceSlow", "1"));
  fire(burning("ServiceSlow", "2", false));
  fire(burning("ServiceSlow", "3"));
  fire(burning("ServiceSlow", "4"));
  EXPECT_EQ(after(1min), "team: +ServiceSlow1; team: +ServiceSlow2; team: +ServiceSlow3; team: +ServiceSlow4");
  fire({{"alertname", "ServiceDown"}, {"service", "1"}});
  fire({{"alertname", "ServiceDown"}, {"service", "2"}});
  EXPECT_EQ(after(1min), "team: +ServiceDown1; team: +ServiceDown2");
}

TEST_F(DispatcherTest, a_restart_repeats_nothing_and_resolves_what_has_ended) {
  start();
  fire(a_);
  fire(b_);
  EXPECT_EQ(after(1min), "team: +A; team: +B");
  const std::string saved = dispatcher_->save();
  start();
  ASSERT_TRUE(dispatcher_->restore(saved, now_));
  fire(a_);
  EXPECT_EQ(after(1h), "team: -B");
  EXPECT_FALSE(dispatcher_->restore("[{\"alerts\": 1}]", now_));
}

TEST_F(DispatcherTest, a_restart_resolves_no_alert_before_its_slow_rule_or_its_sender_would) {
  start();
  fire(a_);
  dispatcher_->put({.labels = b_, .starts_at = now_, .expires_at = now_ + 7'200'000}, now_);
  EXPECT_EQ(after(1min), "team: +A; team: +B");
  const std::string saved = dispatcher_->save();
  start();
  ASSERT_TRUE(dispatcher_->restore(saved, now_, [](std::string_view name) { return name == "A" ? 50min : 0min; }));
  EXPECT_EQ(after(49min), "");
  EXPECT_EQ(after(10min), "team: -A");
  EXPECT_EQ(after(70min), "team: -B");
}

TEST_F(DispatcherTest, a_restored_alert_keeps_its_annotations_until_its_rule_has_new_ones) {
  start();
  dispatcher_->put({.labels = a_, .annotations = {{"summary", "old"}}, .starts_at = now_}, now_);
  EXPECT_EQ(after(1min), "team: +A");
  const std::string saved = dispatcher_->save();
  start();
  ASSERT_TRUE(dispatcher_->restore(saved, now_));
  fire(a_);
  EXPECT_EQ(dispatcher_->alerts().at(0)->annotations.get("summary"), "old");
  dispatcher_->put({.labels = a_, .annotations = {{"summary", "new"}}, .starts_at = now_}, now_);
  EXPECT_EQ(dispatcher_->alerts().at(0)->annotations.get("summary"), "new");
}

TEST_F(DispatcherTest, bounds_alerts_and_pending_notifications) {
  start();
  for (std::size_t i = 0; i < kDefaultMaxAlerts; ++i)
    fire({{"alertname", std::to_string(i % 150)}, {"n", std::to_string(i)}});
  EXPECT_FALSE(dispatcher_->put({.labels = {{"alertname", "1"}}}, now_));
  const std::vector<Notification> first = dispatcher_->due({}, now_ + 30'000);
  EXPECT_EQ(first.size(), kMaxPendingNotifications);
  for (const Notification& notification : first) dispatcher_->finish(notification, true, now_ + 30'000);
  EXPECT_EQ(dispatcher_->due({}, now_ + 60'000).size(), 50U);
}

TEST_F(DispatcherTest, a_flood_of_alerts_leaves_room_for_other_names) {
  settings_.max_alerts = 500;
  start();
  const auto accepted = [this](const std::string& name, int count) {
    std::size_t total = 0;
    for (int i = 0; i < count; ++i) {
      const Labels labels{{"alertname", name}, {"n", std::to_string(i)}};
      total += dispatcher_->put({.labels = labels, .starts_at = now_, .expires_at = now_ + 1}, now_) ? 1 : 0;
    }
    return total;
  };
  EXPECT_EQ(accepted("Flood", 600), 500U);
  EXPECT_EQ(accepted("Second", 600), kFewAlerts);
  fire(a_);
  EXPECT_EQ(after(1min), "team: +A");
  EXPECT_EQ(accepted("Third", 600), 499U);
  EXPECT_EQ(accepted("Flood", 600), kFewAlerts) << "its ended alerts no longer count";
  for (int i = 0; i < 30; ++i) accepted(std::to_string(i), 100);
  EXPECT_EQ(dispatcher_->alerts().size(), 500 + kReservedAlerts);
}

TEST(AlertMatchers, reads_alertmanagers_notation) {
  const auto text = [](std::string input) {
    const auto matchers = parse_alert_matchers(std::vector{std::move(input)});
    return matchers ? matchers_text(*matchers) : "refused";
  };
  EXPECT_EQ(text(R"({a="1,2", b !~ "\d\"", c != two words ,d=})"), R"({a="1,2",b!~"\\d\"",c!="two words",d=""})");
  for (const char* input : {"", "a", "a==b", "a=\"b", "a=~(", "=b"}) EXPECT_EQ(text(input), "refused") << input;
}

TEST(PartialDelivery, is_completed_later_and_does_not_hold_up_the_resolution) {
  constexpr Timestamp kStep = 600'000;
  const AlertSettings settings;
  Dispatcher dispatcher(settings, {Destination{.receiver = std::string(kLogReceiver), .name = "email[0]"}});
  Alert alert;
  alert.labels.set(kAlertNameLabel, "DiskFull");
  ASSERT_TRUE(dispatcher.put(alert, kStep));
  const Notification first = dispatcher.due({}, 2 * kStep).at(0);
  first.reached.insert("ops@shop.test");
  dispatcher.finish(first, false, 2 * kStep);

  const Notification second = dispatcher.due({}, 3 * kStep).at(0);
  EXPECT_EQ(second.reached, first.reached);
  dispatcher.finish(second, false, 3 * kStep);

  alert.resolved_at = 4 * kStep;
  ASSERT_TRUE(dispatcher.put(alert, 4 * kStep));
  const Notification last = dispatcher.due({}, 4 * kStep).at(0);
  EXPECT_FALSE(last.is_firing());
  EXPECT_TRUE(last.reached.empty());
}

Alert problem_alert(std::string service, std::string victims, std::string ids = "") {
  return {.labels = {{"alertname", "Problem"},
                     {"problem", "service/" + service},
                     {"service", service},
                     {"severity", "critical"}},
          .annotations = {{"victims", std::move(victims)}, {"problem_ids", std::move(ids)}}};
}

TEST_F(DispatcherTest, sends_each_problem_at_once_and_by_itself) {
  settings_.route.group_by = std::vector<std::string>();
  start();
  for (const char* service : {"payment", "search"}) dispatcher_->put(problem_alert(service, ""), now_);
  EXPECT_EQ(after(10s), "team: +Problempayment; team: +Problemsearch");
  resolve(problem_alert("search", "").labels);
  EXPECT_EQ(after(10s), "team: -Problemsearch");
}

TEST_F(DispatcherTest, a_late_group_explains_only_its_own_alert) {
  start();
  dispatcher_->put(problem_alert("payment", "", "events/lag/payment"), now_);
  fire({{"alertname", "ConsumerStuck"}, {"service", "payment"}, {"group", "payment"}});
  fire({{"alertname", "ConsumerStuck"}, {"service", "pay"}, {"group", "pay"}});
  EXPECT_EQ(after(60s), "team: +Problempayment; team: +ConsumerStuckpay");
}

TEST_F(DispatcherTest, a_generated_rule_does_not_repeat_a_problem) {
  start();
  dispatcher_->put(problem_alert("payment", "gateway, order", "service/down/payment\nevents/outbox/order"), now_);
  fire({{"alertname", "ServiceDown"}, {"service", "payment"}});
  fire(burning("ServiceFailing", "order"));
  fire({{"alertname", "OutboxStuck"}, {"service", "order"}});
  // None of these is the problem: another service, a victim that is down as well, and a rule of the user's.
  fire(burning("ServiceFailing", "ord"));
  fire({{"alertname", "ServiceDown"}, {"service", "gateway"}});
  fire({{"alertname", "Declined"}, {"service", "payment"}});
  EXPECT_EQ(after(60s),
            "team: +Problempayment; team: +Declinedpayment; team: +ServiceDowngateway; team: +ServiceFailingord");
  EXPECT_EQ(dispatcher_->unrepeated_alerts(now_).size(), 4U);

  Alert ended = problem_alert("payment", "gateway, order", "service/down/payment");
  ended.resolved_at = now_;
  dispatcher_->put(ended, now_);
  resolve({{"alertname", "ServiceDown"}, {"service", "payment"}});
  resolve({{"alertname", "OutboxStuck"}, {"service", "order"}});
  EXPECT_EQ(after(5min), "team: -Problempayment");
  // The burn rate goes on although its short window has passed.
  EXPECT_EQ(after(5min), "team: +ServiceFailingorder");
}

TEST_F(DispatcherTest, a_problem_that_has_ended_explains_a_burn_rate_also_after_a_restart) {
  start();
  Alert problem = problem_alert("payment", "");
  dispatcher_->put(problem, now_);
  EXPECT_EQ(after(1min), "team: +Problempayment");
  problem.resolved_at = now_;
  dispatcher_->put(problem, now_);
  EXPECT_EQ(after(1min), "team: -Problempayment");
  const std::string saved = dispatcher_->save();
  start();
  ASSERT_TRUE(dispatcher_->restore(saved, now_));
  fire(burning("ServiceFailing", "payment"));
  EXPECT_EQ(after(4min), "");
  EXPECT_EQ(after(5min), "team: +ServiceFailingpayment");
}

TEST_F(DispatcherTest, names_the_services_whose_alerts_one_inhibits) {
  start();
  dispatcher_->set_calls({{"order", {"payment"}}});
  fire(burning("ServiceSlow", "payment"));
  fire(burning("ServiceFailing", "order"));
  fire(burning("ServiceFailing", "search"));
  (void)after(60s);
  EXPECT_EQ(dispatcher_->victims_of({burning("ServiceSlow", "payment")}, now_), std::set<std::string>{"order"});
}

}  // namespace
}  // namespace skerry::platform::collector::alerts
