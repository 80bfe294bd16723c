// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/overview_routes.h"

#include <utility>

#include "platform/dashboard/overview/failing_requests.h"
#include "platform/dashboard/overview/metric_query.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"

namespace skerry::platform::dashboard {
namespace {

struct AlertmanagerStatus {
  std::string state;
};
BOOST_DESCRIBE_STRUCT(AlertmanagerStatus, (), (state))

struct AlertmanagerAlert {
  std::string fingerprint;
  std::map<std::string, std::string> labels;
  std::map<std::string, std::string> annotations;
  std::string startsAt;
  AlertmanagerStatus status;
};
BOOST_DESCRIBE_STRUCT(AlertmanagerAlert, (), (fingerprint, labels, annotations, startsAt, status))

// The functions below run on one worker, so they may share the facts.

Task<> add_firing_alerts(QueryProxy* query, OverviewFacts* facts) {
  Result<std::vector<AlertmanagerAlert>> alerts =
      co_await query->get<std::vector<AlertmanagerAlert>>("/api/v2/alerts").result();
  if (!alerts && alerts.error().code() == Code::kNotFound) co_return;
  if (!alerts) co_await alerts.error();
  for (AlertmanagerAlert& alert : *alerts) {
    facts->alerts.push_back({std::move(alert.fingerprint), std::move(alert.labels), std::move(alert.annotations),
                             std::move(alert.startsAt), alert.status.state == "suppressed"});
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

Task<> add_problems(Task<std::vector<Problem>> source, OverviewFacts* facts) {
  std::vector<Problem> problems = co_await std::move(source);
  for (Problem& problem : problems) facts->problems.push_back(std::move(problem));
}

Task<> add_group_facts(ApiGroup* group, OverviewFacts* facts) {
  std::vector<ExpectedService> services = co_await group->services();
  for (ExpectedService& service : services) facts->expected.push_back(std::move(service));
  co_await add_problems(group->problems(), facts);
}

Task<> add_registry_facts(RegistryRoutes* registry, OverviewFacts* facts) {
  facts->registry = co_await registry->view();
}

Task<> add_collector_facts(QueryProxy* query, OverviewFacts* facts) {
  co_await add_firing_alerts(query, facts);
  co_await add_vanished_services(query, facts);
  co_await add_problems(find_failing_requests(query), facts);
}

// What cannot be checked is a problem itself: otherwise an outage would look like health.
Task<> ask_source(std::string subject, Task<> source, OverviewFacts* facts) {
  const Result<> asked = co_await with_timeout(kSourceTimeout, std::move(source)).result();
  if (asked) co_return;
  const bool timed_out = asked.error().code() == Code::kDeadlineExceeded;
  facts->problems.push_back(
      {.id = "unchecked/" + subject,
       .severity = Severity::kError,
       .title = "Cannot check " + subject,
       .cause = timed_out ? fmt::format("no response within {} s", kSourceTimeout.count()) : asked.error().message(),
       .link = "#/logs?level=warning",
       .link_text = "Show warnings"});
}

}  // namespace

void OverviewRoutes::add_routes(http::Routes& routes) {
  routes.get("/api/overview", [this](http::Request) -> Task<http::Response> {
    const Overview overview = co_await current();
    co_return http::json(overview);
  });
}

Task<OverviewFacts> OverviewRoutes::gather() {
  OverviewFacts facts;
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&] { return ask_source(registry_.subject(), add_registry_facts(&registry_, &facts), &facts); });
    scope.go([&] { return ask_source("the collector", add_collector_facts(&query_, &facts), &facts); });
    for (const std::shared_ptr<ApiGroup>& source : sources_) {
      scope.go([&facts, group = source.get()] {
        return ask_source(group->subject(), add_group_facts(group, &facts), &facts);
      });
    }
    co_return;
  });
  co_return facts;
}

Task<Overview> OverviewRoutes::current() {
  const Mutex::Guard guard = co_await gathering_.lock();
  if (gathered_at_ && steady_now() - *gathered_at_ < kOverviewFreshness) co_return latest_;
  if (gathered_at_ && steady_now() - *gathered_at_ > kMaxProblemGap) first_seen_.clear();
  OverviewFacts facts = co_await gather();
  latest_ = overview_of(std::move(facts), first_seen_, format_time(system_now()));
  gathered_at_ = steady_now();
  co_return latest_;
}

}  // namespace skerry::platform::dashboard
