// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/incidents/incident_tracker.h"

#include <fmt/ranges.h>
#include <gtest/gtest.h>

namespace skerry::platform::dashboard {
namespace {

using namespace std::chrono_literals;

class IncidentTrackerTest : public ::testing::Test {
 protected:
  /// A symptom that lasts.
  Problem traced(const std::string& route, Origin origin, std::vector<std::string> victims = {"gateway"}) {
    const std::string id = route + "/" + origin.id;
    evidence_[id] = {.origin = std::move(origin),
                     .victims = std::move(victims),
                     .lasts = true,
                     .distance = 0,
                     .traces = 5,
                     .source = "the collector"};
    return {.id = id,
            .severity = Severity::kError,
            .title = route + " fails",
            .cause = "why " + route,
            .role = Role::kFault};
  }
  static Problem down(const std::string& service) {
    return {.id = "service/down/" + service,
            .severity = Severity::kCritical,
            .title = service + " is down",
            .service = service,
            .role = Role::kFault};
  }
  static Problem effect(const std::string& id, std::string about, Severity severity, Role role = Role::kEffect) {
    return {.id = id, .severity = severity, .title = id, .role = role, .about = std::move(about)};
  }
  Moment moment() const {
    return {std::chrono::steady_clock::time_point(now_), format_time(std::chrono::sys_days(2027y / 1 / 2) + now_)};
  }

  /// Shows the problems for this long, and returns what a receiver hears: "+key (origin)" and "-key".
  std::string during(std::chrono::seconds time, const std::vector<Problem>& problems) {
    std::vector<std::string> messages;
    for (const auto end = now_ + time; now_ < end; now_ += 10s) {
      std::vector<Problem> shown = problems;
      for (Problem& problem : shown) problem.since = moment().text;
      current_ = tracker_.look(shown, evidence_, dependencies_, timing_, moment());
      for (const Incident& one : tracker_.recorded()) {
        if (told_.insert(one.id).second) messages.push_back(fmt::format("+{} ({})", one.key, one.origin));
        if (one.until && told_.insert(one.id + " ended").second) messages.push_back("-" + one.key);
      }
    }
    std::ranges::sort(messages);
    return fmt::format("{}", fmt::join(messages, " "));
  }

  void restart() {
    const auto stored = parse_json<IncidentRecord>(to_json(tracker_.record())).value();
    tracker_ = {};
    tracker_.restore(stored, timing_, moment());
  }

  const Origin payment_ = service_origin("payment");
  const Origin order_waits_ = service_origin("order", "", true);
  const Problem letters_ = effect("letters", "payment", Severity::kWarning);
  IncidentTiming timing_{true};
  EvidenceById evidence_;
  Dependencies dependencies_;
  IncidentTracker tracker_;
  std::vector<Incident> current_;
  std::set<std::string> told_;
  std::chrono::seconds now_{3600};
};

TEST_F(IncidentTrackerTest, what_passes_is_not_sent_and_what_flickers_is_sent_once) {
  EXPECT_EQ(during(20s, {down("payment")}) + during(60s, {}), "");
  std::string heard;
  for (int i = 0; i < 10; ++i) {
    heard += during(10s, {down("payment")});
    heard += during(10s, {});
  }
  EXPECT_EQ(heard, "+service/payment (payment)");
  EXPECT_EQ(tracker_.recorded().at(0).id, "20270102-010200-service-payment");
  EXPECT_EQ(during(60s, {}), "-service/payment");
}

TEST_F(IncidentTrackerTest, a_problem_lasts_although_each_look_takes_longer_than_that) {
  timing_.lasting = timing_.notice = 1s;
  EXPECT_EQ(during(20s, {down("payment"), {.id = "secrets"}}), "+secrets () +service/payment (payment)");
}

TEST_F(IncidentTrackerTest, a_fault_with_all_its_effects_is_one_message) {
  dependencies_["mailer"] = {"service/payment"};
  EXPECT_EQ(during(120s, {traced("list", order_waits_), traced("buy", payment_, {"gateway", "order"}), down("payment"),
                          effect("lag", "order", Severity::kError), letters_,
                          effect("unready", "mailer", Severity::kCritical, Role::kWaiting),
                          effect("unchecked/the sagas", "", Severity::kError, Role::kWaiting)}),
            "+service/payment (payment)");
  EXPECT_EQ(current_.at(0).title, "buy fails");
  EXPECT_EQ(current_.at(0).cause, "payment is down\nwhy buy\nletters");
  EXPECT_EQ(current_.at(0).victims, (std::vector<std::string>{"gateway", "order", "mailer"}));
  // Somebody has to act on what is left.
  EXPECT_EQ(during(90s, {letters_}), "+letters (payment) -service/payment");
  EXPECT_EQ(tracker_.recorded().back().title, "buy fails");
}

TEST_F(IncidentTrackerTest, silence_holds_an_incident_open_only_for_the_route_that_it_is_about) {
  const Problem buy = traced("buy", payment_);
  const Problem refund = traced("refund", payment_);
  EXPECT_EQ(during(60s, {buy, refund}), "+service/payment (payment)");
  evidence_[buy.id].is_stale = evidence_[refund.id].is_stale = true;
  EXPECT_EQ(during(5min, {buy, refund}), "");
  EXPECT_EQ(during(5min, {refund}), "-service/payment");
}

TEST_F(IncidentTrackerTest, two_faults_are_two_messages_also_if_one_is_in_a_victim_of_the_other) {
  EXPECT_EQ(during(60s, {traced("buy", payment_, {"order"}), traced("list", service_origin("order"))}),
            "+service/order (order) +service/payment (payment)");
}

TEST_F(IncidentTrackerTest, a_cause_that_shows_late_corrects_the_origin_without_a_second_message) {
  const Problem lag = effect("lag", "order", Severity::kError);
  EXPECT_EQ(during(60s, {lag}), "+service/order (order)");
  EXPECT_TRUE(current_.at(0).doubt.contains("no trace shows why"));
  EXPECT_EQ(during(60s, {lag, traced("process", {"external/bank", "the bank"}, {"order"})}), "");
  EXPECT_EQ(during(60s, {lag}), "");
  EXPECT_EQ(current_.at(0).origin, "the bank");
  EXPECT_EQ(current_.at(0).alert_service, "order");
}

TEST_F(IncidentTrackerTest, a_service_without_spans_is_a_victim_of_what_it_is_known_to_need) {
  const auto hidden = [this](const char* service) {
    Origin origin = service_origin(service, "", true);
    origin.hides_calls = true;
    return traced(service, origin);
  };
  dependencies_["front"] = {"service/payment", "service/tiles"};
  EXPECT_EQ(during(60s, {hidden("front"), hidden("tiles"), hidden("ads")}),
            "+service/ads (ads) +service/tiles (tiles)");
  during(10min, {});
  EXPECT_EQ(during(60s, {hidden("front")}), "+service/front (front)");
  EXPECT_EQ(during(60s, {hidden("front"), traced("charge", payment_, {})}), "");
  EXPECT_EQ(current_.at(0).origin, "payment");
}

TEST_F(IncidentTrackerTest, an_old_incident_does_not_swallow_a_new_one) {
  std::vector<Problem> problems{letters_};
  EXPECT_EQ(during(1h, problems), "+letters (payment)");
  problems.push_back(traced("buy", payment_, {"order"}));
  EXPECT_EQ(during(1h, problems), "+service/payment (payment)");
  problems.push_back(traced("list", order_waits_));
  EXPECT_EQ(during(1h, problems), "+service/order (order)");
  problems.push_back(down("payment"));
  EXPECT_EQ(during(1h, problems), "+service/payment/2 (payment)");
}

TEST_F(IncidentTrackerTest, a_small_incident_hides_neither_another_error_nor_an_outage_of_its_service) {
  const auto failing = [this](const char* route, double share, const char* error) {
    Problem problem = traced(route, payment_);
    evidence_[problem.id].share = share;
    evidence_[problem.id].error = error;
    return problem;
  };
  const Problem thumbnail = failing("thumbnail", 0.1, "KeyError");
  EXPECT_EQ(during(5min, {thumbnail}), "+service/payment (payment)");
  EXPECT_EQ(during(5min, {thumbnail, failing("rare", 0.2, "KeyError")}), "");
  EXPECT_EQ(during(5min, {thumbnail, failing("login", 0.1, "TypeError")}), "+service/payment/2 (payment)");
  EXPECT_EQ(during(5min, {thumbnail}), "-service/payment/2");
  restart();
  EXPECT_EQ(during(5min, {failing("thumbnail", 1, "KeyError")}), "+service/payment/2 (payment)");
}

TEST_F(IncidentTrackerTest, a_second_error_soon_after_the_first_is_sent_when_that_has_gone) {
  const Problem login = traced("login", payment_);
  const Problem forecast = traced("forecast", payment_);
  evidence_[login.id].error = "no such role";
  evidence_[forecast.id].error = "corrupt model";
  EXPECT_EQ(during(100s, {login}), "+service/payment (payment)");
  EXPECT_EQ(during(5min, {login, forecast}), "");
  EXPECT_EQ(during(80s, {forecast}), "+service/payment (payment) -service/payment");
  EXPECT_EQ(current_.at(0).title, "forecast fails");
}

TEST_F(IncidentTrackerTest, a_fault_that_keeps_returning_stays_open) {
  std::string heard;
  for (int i = 0; i < 6; ++i) {
    heard += during(50s, {traced("buy", payment_)});
    heard += during(130s, {});
  }
  EXPECT_EQ(heard, "+service/payment (payment)-service/payment+service/payment (payment)");
  EXPECT_EQ(during(4min, {}), "-service/payment");
}

TEST_F(IncidentTrackerTest, many_services_that_fail_together_are_one_message) {
  std::vector<Problem> problems{traced("old", payment_)};
  EXPECT_EQ(during(5min, problems), "+service/payment (payment)");
  const auto add = [&](const std::string& name) { problems.push_back(traced(name, service_origin(name))); };
  for (int i = 0; i < 40; ++i) add(std::to_string(i));
  EXPECT_EQ(during(60s, problems), "+many-services (something that they share)");
  add("straggler");
  EXPECT_EQ(during(5min, problems), "");
  EXPECT_TRUE(current_.at(1).title.starts_with("41 services fail at once")) << current_.at(1).title;
  restart();
  EXPECT_EQ(during(5min, problems), "");
  add("unrelated");
  EXPECT_EQ(during(60s, problems), "+service/unrelated (unrelated)");
  EXPECT_EQ(during(2min, {}), "-many-services -service/payment -service/unrelated");
}

TEST_F(IncidentTrackerTest, services_that_hang_in_a_row_are_victims_of_the_one_at_its_end) {
  dependencies_ = {{"portal", {"service/geo"}}, {"geo", {"service/redis", "service/portal"}}};
  EXPECT_EQ(during(2min, {effect("hangs", "portal", Severity::kCritical, Role::kWaiting), down("redis")}),
            "+service/redis (redis)");
}

TEST_F(IncidentTrackerTest, a_full_disk_explains_everything_but_an_outside_api) {
  Problem disk = effect("disk//", "the disk at /", Severity::kWarning, Role::kShared);
  EXPECT_EQ(during(10min, {disk}), "+disk// (the disk at /)");
  disk.severity = Severity::kCritical;
  EXPECT_EQ(
      during(10min, {traced("buy", payment_), disk, down("order"), traced("rates", {"external/bank", "the bank"})}),
      "+disk// (the disk at /) +external/bank (the bank)");
}

TEST_F(IncidentTrackerTest, a_notice_waits_longer_and_the_alert_of_a_rule_is_not_sent_again) {
  const std::vector<Problem> problems{{.id = "secrets"}, effect("alert/1", "", Severity::kError, Role::kUnsent)};
  EXPECT_EQ(during(9min, problems), "");
  EXPECT_EQ(during(1h, problems), "+secrets ()");
}

TEST_F(IncidentTrackerTest, an_incident_does_not_end_while_it_cannot_be_checked_or_across_a_restart) {
  const Problem failing = traced("buy", payment_);
  EXPECT_EQ(during(60s, {failing}), "+service/payment (payment)");
  EXPECT_EQ(during(10min, {effect("unchecked/the collector", "", Severity::kError, Role::kWaiting)}), "");
  restart();
  EXPECT_EQ(during(90s, {}) + during(60s, {failing}), "");
  EXPECT_EQ(during(70s, {}), "-service/payment");
}

}  // namespace
}  // namespace skerry::platform::dashboard
