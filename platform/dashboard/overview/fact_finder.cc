// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/fact_finder.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "platform/dashboard/api/notified_alert.h"
#include "platform/dashboard/overview/metric_query.h"
#include "platform/dashboard/overview/refusals.h"
#include "platform/dashboard/overview/saturation.h"
#include "platform/dashboard/overview/symptoms.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::dashboard {
namespace {

constexpr const char* kCollectorSubject = "the collector";
/// A consumer that is stuck drops out of the service graph, so the relations reach back before the trouble.
constexpr std::chrono::seconds kRelationPeriod{3600};
constexpr std::chrono::seconds kRelationLifetime{60};

// The functions below run on one worker, so they may share the facts.

Task<> add_firing_alerts(QueryProxy* query, OverviewFacts* facts) {
  Result<std::vector<NotifiedAlert>> alerts =
      co_await query->get<std::vector<NotifiedAlert>>("/api/v2/alerts").result();
  if (!alerts && alerts.error().code() == Code::kNotFound) co_return;
  if (!alerts) co_await alerts.error();
  for (NotifiedAlert& alert : *alerts) {
    facts->alerts.push_back({std::move(alert.fingerprint), std::move(alert.labels), std::move(alert.annotations),
                             std::move(alert.startsAt), alert.state() != "firing", !alert.status.silencedBy.empty()});
  }
}

// The scraper keeps `up` at 0, without an instance, for a service that has lost all instances.
Task<> add_vanished_services(QueryProxy* query, OverviewFacts* facts) {
  const std::string expression = R"(up{instance="", service!=""} == 0)";
  const std::vector<MetricSeries> gone = co_await query_now(query, expression);
  if (gone.empty()) co_return;
  SeriesOnsets onsets = co_await query_onsets(query, expression);
  for (const MetricSeries& series : gone) facts->vanished[series.label("service")] = onsets[series.labels];
}

Task<> add_group_facts(ApiGroup* group, OverviewFacts* facts) {
  std::vector<ExpectedService> services = co_await group->services();
  for (ExpectedService& service : services) facts->expected.push_back(std::move(service));
  std::vector<Problem> problems = co_await group->problems();
  for (Problem& problem : problems) {
    facts->evidence[problem.id].source = group->subject();
    facts->problems.push_back(std::move(problem));
  }
}

Task<> add_registry_facts(RegistryRoutes* registry, OverviewFacts* facts) {
  facts->registry = co_await registry->view();
  for (const ServiceView& service : facts->registry.services)
    facts->evidence["registry/" + service.name].source = registry->subject();
}

Task<> add_collector_facts(QueryProxy* query, OverviewFacts* facts, Symptoms* symptoms) {
  co_await add_firing_alerts(query, facts);
  co_await add_vanished_services(query, facts);
  *symptoms = co_await read_symptoms(query);
  std::vector<Problem> shortages =
      co_await find_saturation(query, std::chrono::milliseconds(symptoms->traced.scrape_interval_ms));
  std::ranges::move(shortages, std::back_inserter(facts->problems));
  std::optional<Problem> refusals = co_await find_refusals(query);
  if (refusals) facts->problems.push_back(*std::move(refusals));
}

// What cannot be checked is a problem itself: otherwise an outage would look like health.
Task<> ask_source(std::string subject, bool is_shared, Task<> source, OverviewFacts* facts) {
  const Result<> asked = co_await with_timeout(kSourceTimeout, std::move(source)).result();
  if (asked) co_return;
  const bool timed_out = asked.error().code() == Code::kDeadlineExceeded;
  facts->problems.push_back(
      {.id = "unchecked/" + subject,
       .severity = Severity::kError,
       .title = "Cannot check " + subject,
       .cause = timed_out ? fmt::format("no response within {} s", kSourceTimeout.count()) : asked.error().message(),
       .link = "#/logs?level=warning",
       .link_text = "Show warnings",
       .role = is_shared ? Role::kShared : Role::kWaiting,
       .about = is_shared ? subject : ""});
}

}  // namespace

Task<> FactFinder::refresh_relations() {
  const std::vector<MetricSeries> edges = co_await query_now(
      &query_,
      fmt::format(
          "group by (client, server, connection_type) (last_over_time(traces_service_graph_request_total[{}s]))",
          kRelationPeriod.count()));
  const std::vector<MetricSeries> consumers = co_await query_now(
      &query_,
      fmt::format("group by (service, group) (last_over_time(skerry_events_oldest_unhandled_seconds[{0}s])) or "
                  "group by (service, queue) (last_over_time(skerry_queue_running_tasks[{0}s]))",
                  kRelationPeriod.count()));
  calls_.clear();
  callees_.clear();
  for (const MetricSeries& edge : edges) {
    const std::string server = edge.label("server");
    if (edge.label("connection_type") == "messaging_system" || server.starts_with("etcdserverpb.")) continue;
    callees_[edge.label("client")].insert(server);
    // A service may be the database "redis/0".
    for (const std::string& id :
         {"service/" + server.substr(0, server.find('/')), "external/" + server, "database/" + server})
      calls_[edge.label("client")].insert(id);
  }
  owners_.clear();
  for (const MetricSeries& series : consumers) {
    const std::string group = series.label("group");
    owners_[group.empty() ? "queue/" + series.label("queue") : "group/" + group] = series.label("service");
  }
}

// Without the relations, a problem only stands alone.
Task<> FactFinder::add_relations(OverviewFacts* facts) {
  const auto needs_them = [](const Problem& one) { return one.role == Role::kWaiting || one.role == Role::kEffect; };
  const auto hides_calls = [](const auto& one) { return one.second.origin.hides_calls; };
  if (steady_now() >= next_refresh_ &&
      (std::ranges::any_of(facts->problems, needs_them) || std::ranges::any_of(facts->evidence, hides_calls))) {
    next_refresh_ = steady_now() + kRelationLifetime;
    const Result<> read = co_await with_timeout(kSourceTimeout, refresh_relations()).result();
    if (!read)
      log::warning("cannot read who calls whom, so one incident may be sent as several",
                   {{"error", read.error().message()}});
  }
  facts->dependencies = calls_;
  // A request that hangs finishes no span.
  for (auto& [id, evidence] : facts->evidence) {
    const auto callees = callees_.find(evidence.origin.service);
    if (!evidence.origin.hides_calls || evidence.doubt.empty() || callees == callees_.end()) continue;
    evidence.doubt =
        fmt::format("{} has finished no span of these requests, so it may be waiting for what it usually calls: {}",
                    callees->first, fmt::join(callees->second, ", "));
  }
  std::set<std::string> services;
  for (const ServiceView& service : facts->registry.services) services.insert(service.name);
  for (const ExpectedService& service : facts->expected) {
    services.insert(service.name);
    for (const std::string& needed : service.depends_on) facts->dependencies[service.name].insert("service/" + needed);
  }
  for (Problem& problem : facts->problems) {
    if (!needs_them(problem) || !problem.about.contains('/')) continue;
    // A group has the name of its service unless it was given another.
    const std::string name = problem.about.substr(problem.about.find('/') + 1);
    const auto owner = owners_.find(problem.about);
    if (owner != owners_.end() && !owner->second.empty()) {
      problem.about = owner->second;
    } else if (services.contains(name)) {
      problem.about = name;
    }
    if (problem.severity != Severity::kWarning && services.contains(problem.about)) problem.service = problem.about;
  }
}

Task<OverviewFacts> FactFinder::gather() {
  OverviewFacts facts;
  Symptoms symptoms;
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&] { return ask_source(registry_.subject(), true, add_registry_facts(&registry_, &facts), &facts); });
    scope.go(
        [&] { return ask_source(kCollectorSubject, false, add_collector_facts(&query_, &facts, &symptoms), &facts); });
    for (const std::shared_ptr<ApiGroup>& source : sources_) {
      scope.go([&facts, group = source.get()] {
        return ask_source(group->subject(), group->is_shared(), add_group_facts(group, &facts), &facts);
      });
    }
    co_return;
  });
  add_symptoms(std::move(symptoms), facts);
  weigh_starvation(facts);
  for (const Problem& problem : facts.problems) {
    std::string& source = facts.evidence[problem.id].source;
    if (source.empty() && !problem.id.starts_with("unchecked/")) source = kCollectorSubject;
  }
  co_await add_relations(&facts);
  co_return facts;
}

Task<std::vector<std::string>> FactFinder::secrets() const {
  std::vector<std::string> all;
  for (const std::shared_ptr<ApiGroup>& source : sources_) {
    std::vector<std::string> own = co_await source->secrets();
    std::ranges::move(own, std::back_inserter(all));
  }
  // A secret may be a part of another.
  std::ranges::sort(all, std::greater(), &std::string::size);
  co_return all;
}

}  // namespace skerry::platform::dashboard
