// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/alerts/alert_routes.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "platform/dashboard/alerts/alert_list.h"
#include "platform/dashboard/incident_report.h"
#include "skerry/base/clock.h"

namespace skerry::platform::dashboard {
namespace {

constexpr int kAlertHistorySteps = 2000;
constexpr std::size_t kDefaultListedAlerts = 1000;
constexpr std::size_t kMaxListedAlerts = 25'000;
constexpr std::size_t kMaxSilenceRequestBytes = 16 * 1024;
constexpr std::chrono::days kBudgetPeriod{30};

struct RulesOfGroup {
  std::vector<AlertingRule> rules;
};
BOOST_DESCRIBE_STRUCT(RulesOfGroup, (), (rules))

struct RuleGroups {
  std::vector<RulesOfGroup> groups;
};
BOOST_DESCRIBE_STRUCT(RuleGroups, (), (groups))

struct RulesAnswer {
  RuleGroups data;
  std::vector<std::string> warnings = {};
};
BOOST_DESCRIBE_STRUCT(RulesAnswer, (), (data, warnings))

struct AlertList {
  std::vector<ListedAlert> alerts;
  bool more = false;
  /// The number of alerting rules, and what is wrong with them.
  std::size_t rules = 0;
  std::vector<std::string> warnings = {};
};
BOOST_DESCRIBE_STRUCT(AlertList, (), (alerts, more, rules, warnings))

struct SilenceMatcher {
  std::string name;
  std::string value;
  bool isRegex = false;
  bool isEqual = true;
};
BOOST_DESCRIBE_STRUCT(SilenceMatcher, (), (name, value, isRegex, isEqual))

struct SilenceRequest {
  std::vector<SilenceMatcher> matchers;
  std::string duration;
  std::string comment;
};
BOOST_DESCRIBE_STRUCT(SilenceRequest, (), (matchers, duration, comment))

struct PostedSilence {
  std::vector<SilenceMatcher> matchers;
  std::string startsAt;
  std::string endsAt;
  std::string createdBy;
  std::string comment;
};
BOOST_DESCRIBE_STRUCT(PostedSilence, (), (matchers, startsAt, endsAt, createdBy, comment))

// Jaeger has neither API, and Prometheus only one of them.
template <class Answer>
Task<Answer> get_if_served(QueryProxy* query, std::string target) {
  Result<Answer> answer = co_await query->get<Answer>(std::move(target)).result();
  if (!answer && answer.error().code() == Code::kNotFound) co_return Answer();
  co_return co_await std::move(answer);
}

Task<AlertList> read_alerts(QueryProxy* query, http::Request request) {
  const PeriodQuery asked = co_await PeriodQuery::of(request, std::chrono::days(1));
  const std::size_t limit = co_await asked.count("limit", kDefaultListedAlerts, kMaxListedAlerts);
  AlertFacts facts{.steps = MetricRange::over(asked.period, kAlertHistorySteps)};
  // On fixed times, so that an episode does not move from one call to the next.
  const std::chrono::seconds offset = facts.steps.to.time_since_epoch() % facts.steps.step;
  if (offset.count() > 0) {
    facts.steps.from += facts.steps.step - offset;
    facts.steps.to += facts.steps.step - offset;
  }
  facts.notified = co_await get_if_served<std::vector<NotifiedAlert>>(query, "/api/v2/alerts");
  RulesAnswer rules = co_await get_if_served<RulesAnswer>(query, "/api/v1/rules?type=alert");
  for (RulesOfGroup& group : rules.data.groups) std::ranges::move(group.rules, std::back_inserter(facts.rules));
  // The second part finds an episode that lies between two steps.
  facts.history = co_await query_range(
      query,
      fmt::format(R"(group without (alertstate) (ALERTS{{{0}}} or max_over_time(ALERTS{{{0}}}[{1}s])))",
                  R"(alertstate="firing")", facts.steps.step.count()),
      facts.steps);
  AlertList list{.alerts = alerts_of(facts), .rules = facts.rules.size(), .warnings = std::move(rules.warnings)};
  for (const AlertingRule& rule : facts.rules) {
    if (!rule.lastError.empty())
      list.warnings.push_back(fmt::format("the rule {} fails: {}", rule.name, rule.lastError));
  }
  // The last step may lie in the future.
  const std::string now = format_time(system_now());
  for (ListedAlert& alert : list.alerts) {
    if (alert.until) alert.until = std::min(*alert.until, now);
  }
  if (const std::string service = asked.text("service"); !service.empty()) {
    std::erase_if(list.alerts, [&](const ListedAlert& alert) { return alert.service != service; });
  }
  list.more = list.alerts.size() > limit;
  if (list.more) list.alerts.resize(limit);
  co_return list;
}

Task<http::Response> add_silence(QueryProxy* query, http::Request request) {
  const auto wanted = co_await http::read_json<SilenceRequest>(request, kMaxSilenceRequestBytes, true);
  const std::chrono::seconds length = co_await parse_length("duration", wanted.duration);
  const auto now = system_now();
  const PostedSilence silence{wanted.matchers, format_time(now), format_time(now + length), actor_of(request),
                              wanted.comment};
  std::string answer = co_await query->change("POST", "/api/v2/silences", to_json(silence));
  std::vector<std::string> conditions;
  conditions.reserve(wanted.matchers.size());
  for (const SilenceMatcher& one : wanted.matchers) {
    const char* sign = one.isRegex ? (one.isEqual ? "=~" : "!~") : (one.isEqual ? "=" : "!=");
    conditions.push_back(one.name + sign + one.value);
  }
  co_return describe_change(http::json(std::move(answer)),
                            fmt::format("silenced {} for {}", fmt::join(conditions, ", "), wanted.duration));
}

Task<http::Response> expire_silence(QueryProxy* query, std::string id) {
  (void)co_await query->change("DELETE", "/api/v2/silence/" + http::percent_encode(id));
  co_return describe_change(http::json("{}"), "ended the silence " + id);
}

// The generated rules record each objective, and the rates of its bad requests and of all.
Task<ObjectiveList> read_objectives(QueryProxy* query, http::Request request) {
  const PeriodQuery asked = co_await PeriodQuery::of(request, kBudgetPeriod);
  const std::vector<MetricSeries> targets = co_await query_at(query, "service:objective:ratio", asked.period.to);
  // By expression, and then by service.
  std::map<std::string, std::map<std::string, double>> shares;
  ObjectiveList list;
  for (const MetricSeries& series : targets) {
    Objective objective{series.label("service"), series.label("objective"), series.label("threshold"), series.last()};
    const bool is_latency = objective.kind == "latency";
    const std::string bad =
        fmt::format("service:{}_requests:rate{}", is_latency ? "slow" : "failed", series.label("window"));
    const std::string all =
        fmt::format("service:{}requests:rate{}", is_latency ? "timed_" : "", series.label("window"));
    objective.query =
        fmt::format("{0}{{service={2}}} / {1}{{service={2}}}", bad, all, promql_literal(objective.service));
    for (const bool is_whole : {true, false}) {
      const std::chrono::seconds length = is_whole ? asked.period.length() : std::chrono::hours(1);
      const std::string expression =
          fmt::format("sum_over_time({0}[{2}s]) / sum_over_time({1}[{2}s])", bad, all, length.count());
      if (shares.try_emplace(expression).second) {
        const std::vector<MetricSeries> found = co_await query_at(query, expression, asked.period.to);
        for (const MetricSeries& one : found) shares[expression][one.label("service")] = one.last();
      }
      const auto share = shares[expression].find(objective.service);
      if (share == shares[expression].end()) continue;
      if (is_whole) objective.achieved = 1 - share->second;
      if (objective.target >= 1) continue;
      const double spent = share->second / (1 - objective.target);
      (is_whole ? objective.budget_left : objective.burn_rate) = is_whole ? 1 - spent : spent;
    }
    list.objectives.push_back(std::move(objective));
  }
  std::ranges::sort(list.objectives, {}, [](const Objective& one) {
    return std::tuple(one.budget_left.value_or(2), one.service, one.kind);
  });
  co_return list;
}

}  // namespace

void AlertRoutes::add_routes(http::Routes& routes) {
  routes.get("/api/alerts", [this](http::Request request) -> Task<http::Response> {
    co_return http::json(to_json(co_await read_alerts(&query_, std::move(request))));
  });
  routes.get("/api/objectives", [this](http::Request request) -> Task<http::Response> {
    co_return http::json(to_json(co_await read_objectives(&query_, std::move(request))));
  });
  routes.get("/api/silences", query_.forward_to("/api/v2/silences"));
  routes.post("/api/silences", [this](http::Request request) { return add_silence(&query_, std::move(request)); });
  routes.post("/api/silences/{id}/expire",
              [this](const http::Request& request) { return expire_silence(&query_, request.param("id")); });
}

}  // namespace skerry::platform::dashboard
