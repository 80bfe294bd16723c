// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/incidents/incident_routes.h"

#include <algorithm>
#include <utility>

#include "platform/dashboard/api/response.h"
#include "platform/dashboard/incidents/incident_context.h"
#include "platform/watch/watch_orders.h"
#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::dashboard {
namespace {

constexpr std::size_t kAlertsPerPost = 50;
/// An alert outlasts a restart of the dashboard.
constexpr std::chrono::minutes kMinAlertLifetime{10};
constexpr std::chrono::seconds kWatchRetryDelay{5};
/// The searches for context of one turn. Further incidents are sent without, so that a slow store holds up no message.
constexpr std::size_t kMaxContextsPerTurn = 10;

Moment this_moment() { return {steady_now(), format_time(system_now())}; }

template <class T>
Task<T> untraced(Task<T> task) {
  const telemetry::AttachTelemetry unobserved(telemetry::Telemetry::none());
  co_return co_await std::move(task);
}

Task<WatchOrders> ask_for_orders(QueryProxy* query, std::string url) {
  const WatchCall call{std::move(url)};
  const Result<std::string> answer = co_await query->change("POST", "/api/alerts/watcher", to_json(call)).result();
  // Jaeger and Prometheus have no receivers.
  if (!answer && (answer.error().code() == Code::kNotFound || answer.error().code() == Code::kUnimplemented))
    co_return WatchOrders();
  co_return co_await parse_json<WatchOrders>(co_await Result<std::string>(answer));
}

}  // namespace

IncidentRoutes::IncidentRoutes(const GroupContext& context, ApiGroups sources, RegistryRoutes& registry,
                               TimelineRoutes& timeline)
    : query_(context.query),
      timeline_(timeline),
      file_(context.options.data.empty() ? std::filesystem::path() : context.options.data / "incidents.json"),
      finder_(context.query, std::move(sources), registry) {}

void IncidentRoutes::add_routes(http::Routes& routes) {
  routes.get("/api/overview", [this](http::Request) -> Task<http::Response> {
    const Overview overview = co_await current();
    co_return http::json(overview);
  });
  routes.get("/api/incidents", [this](http::Request) -> Task<http::Response> {
    const Mutex::Guard guard = co_await looking_.lock();
    co_await load();
    IncidentList list{tracker_.recorded(), timing_.opens};
    for (Incident& incident : list.incidents) incident.problems.clear();
    co_return current_json(to_json(list));
  });
  routes.get("/api/incidents/{id}", [this](http::Request request) -> Task<http::Response> {
    co_return current_json(to_json(co_await show(request.param("id"))));
  });
}

Task<Overview> IncidentRoutes::current() {
  const Mutex::Guard guard = co_await looking_.lock();
  // Whoever has just been told that the system is ready must not get the overview of its start.
  const bool was_starting =
      std::ranges::any_of(latest_.services, [](const ServiceSummary& one) { return one.state == "starting"; });
  if (gathered_at_ && !was_starting &&
      steady_now() - *gathered_at_ < std::min<std::chrono::milliseconds>(kOverviewFreshness, timing_.lasting / 4))
    co_return latest_;
  if (gathered_at_ && steady_now() - *gathered_at_ > kMaxProblemGap) first_seen_.clear();
  co_await load();
  OverviewFacts facts = co_await finder_.gather();
  if (!watch_error_.empty() || !delivery_error_.empty()) {
    facts.problems.push_back({.id = "incidents/unsent",
                              .title = "Problems do not reach the receivers",
                              .cause = watch_error_.empty() ? delivery_error_ : watch_error_,
                              .role = Role::kUnsent});
  }
  if (!file_.error().empty()) {
    facts.problems.push_back({.id = "incidents/disk",
                              .title = "The record of incidents is incomplete",
                              .cause = file_.error(),
                              .role = Role::kUnsent});
  }
  for (Problem& problem : facts.problems) {
    const auto is_ignored = [&](const std::string& start) {
      const auto is_meant = [&](const std::string& id) { return id.starts_with(start); };
      return is_meant(problem.id) || std::ranges::any_of(facts.evidence[problem.id].inner_ids, is_meant);
    };
    if (std::ranges::any_of(ignored_, is_ignored)) problem.role = Role::kUnsent;
  }
  const EvidenceById evidence = facts.evidence;
  const Dependencies dependencies = std::move(facts.dependencies);
  const Moment now = this_moment();
  latest_ = overview_of(std::move(facts), first_seen_, now.text);
  // Until the watch has its orders, the incidents from before a restart must not end.
  IncidentTracker unwatched;
  latest_.incidents =
      (timing_.opens ? tracker_ : unwatched).look(latest_.problems, evidence, dependencies, timing_, now);
  for (Incident& incident : latest_.incidents) {
    incident.problems.clear();
    if (incident.opened && !(watch_error_.empty() && delivery_error_.empty())) incident.is_undelivered = true;
    incident.silenced = std::ranges::any_of(latest_.alerts, [&](const FiringAlert& alert) {
      const auto key = alert.labels.find("problem");
      return alert.silenced && key != alert.labels.end() && key->second == incident.key;
    });
  }
  gathered_at_ = steady_now();
  co_return latest_;
}

Task<Incident> IncidentRoutes::show(std::string id) {
  const Overview overview = co_await current();
  std::optional<Incident> found;
  if (const auto present = std::ranges::find(overview.incidents, id, &Incident::id);
      present != overview.incidents.end()) {
    found = *present;
    std::ranges::copy_if(overview.problems, std::back_inserter(found->problems),
                         [&](const Problem& problem) { return problem.incident == id; });
  } else {
    const Mutex::Guard guard = co_await looking_.lock();
    const std::vector<Incident> recorded = tracker_.recorded();
    auto past = std::ranges::find(recorded, id, &Incident::id);
    // An incident's ID gains its time when it opens.
    if (past == recorded.end())
      past = std::ranges::find_if(recorded, [&](const Incident& one) { return one.id.ends_with("-" + id); });
    if (past != recorded.end()) found = *past;
  }
  if (!found) {
    co_return Error::not_found("there is no incident {}: it has passed before it was sent, or is not among the last {}",
                               id, kMaxEndedIncidents);
  }
  if (!found->context && !found->until) found->context = co_await find_incident_context(&query_, &timeline_, *found);
  co_return *std::move(found);
}

// The caller holds the lock.
Task<> IncidentRoutes::load() {
  IncidentRecord stored = co_await file_.load();
  for (const Incident& incident : stored.incidents) {
    if (!incident.until) reported_.insert(incident.id);
  }
  tracker_.restore(std::move(stored), timing_, this_moment());
}

Task<> IncidentRoutes::report(AlertStyle style, std::chrono::milliseconds interval) {
  std::vector<Incident> incidents;
  {
    const Mutex::Guard guard = co_await looking_.lock();
    incidents = tracker_.recorded(reported_);
    if (!incidents.empty()) style.secrets = co_await finder_.secrets();
  }
  std::size_t searches = 0;
  for (Incident& incident : incidents) {
    if (incident.context || incident.until || ++searches > kMaxContextsPerTurn) continue;
    incident.context = co_await find_incident_context(&query_, &timeline_, incident);
    if (!incident.context->missing.empty()) searches = kMaxContextsPerTurn;
    const Mutex::Guard guard = co_await looking_.lock();
    tracker_.add_context(incident.id, *incident.context);
  }
  // An end goes first, because a new incident may have the same labels.
  std::ranges::reverse(incidents);
  const std::string expires =
      format_time(system_now() + std::max<std::chrono::milliseconds>(kMinAlertLifetime, 4 * interval));
  for (std::size_t first = 0; first < incidents.size(); first += kAlertsPerPost) {
    const std::span batch = std::span(incidents).subspan(first, std::min(kAlertsPerPost, incidents.size() - first));
    std::vector<IncidentAlert> alerts;
    for (const Incident& incident : batch) alerts.push_back(alert_of(incident, style, expires));
    const Result<std::string> posted = co_await query_.change("POST", "/api/v2/alerts", to_json(alerts)).result();
    const Mutex::Guard guard = co_await looking_.lock();
    for (const Incident& incident : batch) {
      if (!incident.until) reported_.insert(incident.id);
      if (incident.until && posted) reported_.erase(incident.id);
    }
    if (!posted) co_await posted.error();
  }
}

Task<std::chrono::milliseconds> IncidentRoutes::take_turn(std::string url) {
  WatchOrders orders = co_await ask_for_orders(&query_, url);
  if (orders.url.empty()) orders.url = std::move(url);
  const std::chrono::milliseconds interval(std::max<std::int64_t>(orders.interval_ms, 1));
  {
    const Mutex::Guard guard = co_await looking_.lock();
    timing_ = !orders.enabled ? IncidentTiming()
                              : IncidentTiming{true, std::chrono::milliseconds(orders.for_ms),
                                               std::chrono::milliseconds(orders.notice_for_ms)};
    co_await load();
    ignored_ = std::move(orders.ignore);
    delivery_error_ = std::move(orders.failure);
    std::vector<Problem> none;
    if (!orders.enabled) (void)tracker_.look(none, {}, {}, timing_, this_moment());
  }
  if (orders.enabled) (void)co_await current();
  const Result<> reported =
      co_await report({.url = std::move(orders.url), .labels = std::move(orders.labels)}, interval).result();
  const Mutex::Guard guard = co_await looking_.lock();
  co_await file_.save(&tracker_);
  co_await Result<>(reported);
  co_return orders.enabled ? interval : kIdleWatchInterval;
}

Task<> IncidentRoutes::watch(std::string url) {
  for (;;) {
    const auto began = steady_now();
    const Result<std::chrono::milliseconds> interval = co_await untraced(take_turn(url)).result();
    {
      const Mutex::Guard guard = co_await looking_.lock();
      // Before the first orders, only a refusal is news: a collector that is away is a problem of its own.
      const bool is_news = !interval && (timing_.opens || interval.error().code() == Code::kPermissionDenied ||
                                         interval.error().code() == Code::kUnauthenticated);
      const std::string before = std::exchange(watch_error_, is_news ? interval.error().message() : "");
      if (is_news && before.empty())
        log::error("cannot report problems to the collector; trying again", {{"error", watch_error_}});
    }
    // However slow a look is, it takes at most half of the time.
    const auto spent = steady_now() - began;
    co_await sleep(std::max<std::chrono::nanoseconds>(interval.value_or(kWatchRetryDelay) - spent, spent));
  }
}

void IncidentRoutes::start_watch(std::string url) {
  if (std::exchange(is_watching_, true)) return;
  go_named(
      "watch for problems",
      [](IncidentRoutes* self, std::string own) -> Task<> {
        const Defer report_end([self] { self->watch_ended_.set(); });
        co_await race(self->watch(std::move(own)), self->stopping_.wait());
      },
      this, std::move(url));
}

Task<> IncidentRoutes::stop() {
  stopping_.set();
  if (is_watching_) co_await watch_ended_.wait();
}

}  // namespace skerry::platform::dashboard
