// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/overview.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "skerry/http/uri.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::dashboard {
namespace {

/// The alert that the collector generates for each service.
constexpr std::string_view kServiceDown = "ServiceDown";

/// The state of each service, by name.
using ServiceStates = std::map<std::string, std::string>;

Problem service_problem(const std::string& name, Severity severity, std::string title, std::string cause) {
  return {.id = "registry/" + name,
          .severity = severity,
          .title = std::move(title),
          .cause = std::move(cause),
          .link = "#/services/" + http::percent_encode(name),
          .link_text = "Show the service",
          .service = name,
          .role = Role::kFault};
}

// For a service that nobody supervises.
void add_registered(const ServiceView& service, ServiceStates& states, std::vector<Problem>& problems) {
  const auto is_failing = [](const InstanceView& instance) { return instance.health.value_or("ready") != "ready"; };
  const auto failing = static_cast<std::size_t>(std::ranges::count_if(service.instances, is_failing));
  const bool is_down = failing == service.instances.size();
  if (failing == 0) {
    states.emplace(service.name, "ready");
    return;
  }
  const InstanceView& first = *std::ranges::find_if(service.instances, is_failing);
  const bool unreachable = first.health == "unreachable";
  states[service.name] = !is_down ? "degraded" : unreachable ? "unreachable" : "not ready";
  std::string title = is_down ? fmt::format("{} {}", service.name, unreachable ? "does not respond" : "is not ready")
                              : fmt::format("{} has {} of {} instances ready", service.name,
                                            service.instances.size() - failing, service.instances.size());
  problems.push_back(service_problem(service.name, is_down ? Severity::kCritical : Severity::kWarning, std::move(title),
                                     fmt::format("{}: {}", first.id, first.health_detail.value_or("/ready fails"))));
  if (!is_down && failing == 1) problems.back().instance = first.id;
  // A service that answers but is not ready mostly waits for something.
  if (!unreachable) problems.back().role = Role::kWaiting;
  problems.back().about = service.name;
}

std::string entry_of(const std::map<std::string, std::string>& entries, const std::string& key,
                     const std::string& otherwise = {}) {
  const auto found = entries.find(key);
  return found == entries.end() ? otherwise : found->second;
}

bool is_problem_alert(const FiringAlert& alert) {
  return entry_of(alert.labels, "alertname") == "Problem" && alert.labels.contains("problem");
}

// Taking a service out of the project file says that it is meant to be gone.
bool is_removed(const OverviewFacts& facts, const std::string& name) {
  return std::ranges::any_of(facts.expected,
                             [&](const ExpectedService& one) { return one.state == "removed" && one.name == name; });
}

ServiceStates add_services(OverviewFacts& facts) {
  // A silence is how an operator says that a service is meant to be gone. Its own problem inhibits the alert too.
  const bool sends_problems = std::ranges::any_of(facts.alerts, is_problem_alert);
  for (const FiringAlert& alert : facts.alerts) {
    if ((sends_problems ? alert.silenced : alert.suppressed) && entry_of(alert.labels, "alertname") == kServiceDown) {
      facts.vanished.erase(entry_of(alert.labels, "service"));
    }
  }
  ServiceStates expected;
  for (const ExpectedService& service : facts.expected) {
    if (service.state == "removed") {
      facts.vanished.erase(service.name);
    } else {
      expected[service.name] = service.state;
    }
  }
  ServiceStates states = expected;
  for (const ServiceView& service : facts.registry.services) {
    if (!expected.contains(service.name)) add_registered(service, states, facts.problems);
  }
  for (const auto& [name, since] : facts.vanished) {
    if (!states.emplace(name, "gone").second) continue;
    facts.problems.push_back(
        service_problem(name, Severity::kCritical, name + " has disappeared", "its last instance left the registry"));
    facts.problems.back().since = since;
    facts.problems.back().link = "#/logs?service=" + http::percent_encode(name);
    facts.problems.back().link_text = "Show its log";
  }
  for (const std::string& name : facts.traced_only) states.emplace(name, "ready");
  return states;
}

void add_alerts(OverviewFacts& facts, const ServiceStates& states) {
  for (const FiringAlert& alert : facts.alerts) {
    const std::string name = entry_of(alert.labels, "alertname", "An alert");
    const std::string service = entry_of(alert.labels, "service");
    if (is_problem_alert(alert)) continue;
    // The state of a known service is more recent than this alert, and says whether it is meant to be down.
    if (alert.suppressed || (name == kServiceDown && (states.contains(service) || is_removed(facts, service))))
      continue;
    const bool is_critical = entry_of(alert.labels, "severity") == "critical";
    facts.problems.push_back({.id = "alert/" + alert.id,
                              .severity = is_critical ? Severity::kError : Severity::kWarning,
                              .title = entry_of(alert.annotations, "summary", name + " is firing"),
                              .cause = entry_of(alert.annotations, "description", "alert " + name),
                              .since = alert.since,
                              .link = "#/alerts/" + http::percent_encode(alert.id),
                              .link_text = "Show the alert",
                              .service = service,
                              .role = Role::kUnsent});
  }
}

std::string summary_of(const Overview& overview) {
  const std::size_t problems = overview.problems.size();
  const std::size_t total = overview.services.size();
  const auto healthy = static_cast<std::size_t>(std::ranges::count(overview.services, true, &ServiceSummary::healthy));
  if (problems > 0) return fmt::format("{} problem{}", problems, problems == 1 ? "" : "s");
  if (total == 0) return "No services are running";
  if (healthy < total) return fmt::format("{} of {} services {} healthy", healthy, total, healthy == 1 ? "is" : "are");
  if (total == 1) return overview.services.front().name + " is healthy";
  return fmt::format("All {} services are healthy", total);
}

}  // namespace

Overview overview_of(OverviewFacts facts, FirstSeen& first_seen, const std::string& now) {
  const ServiceStates states = add_services(facts);
  add_alerts(facts, states);
  Overview overview;
  FirstSeen seen;
  std::set<std::string> troubled;
  for (Problem& problem : facts.problems) {
    const auto [entry, is_new] = seen.emplace(problem.id, entry_of(first_seen, problem.id, now));
    if (!is_new) continue;

    // A symptom remembers only its latest minutes.
    if (const auto known = facts.evidence.find(problem.id);
        known != facts.evidence.end() && known->second.lasts && !problem.since.empty())
      problem.since = entry->second = std::min(problem.since, entry->second);
    if (problem.since.empty()) problem.since = entry->second;
    problem.title = telemetry::bounded_text(problem.title, kMaxProblemTextBytes);
    problem.cause = telemetry::bounded_text(problem.cause, kMaxProblemTextBytes);
    troubled.insert(problem.service);
    overview.problems.push_back(std::move(problem));
  }
  first_seen = std::move(seen);
  // Among equals, the oldest is the likeliest cause of the others.
  std::ranges::sort(overview.problems, [](const Problem& one, const Problem& other) {
    return std::tie(one.severity, one.since, one.id) < std::tie(other.severity, other.since, other.id);
  });
  for (const auto& [name, state] : states) {
    overview.services.push_back({name, state, (state == "ready" || state == "idle") && !troubled.contains(name)});
  }
  overview.alerts = std::move(facts.alerts);
  overview.summary = summary_of(overview);
  if (overview.problems.size() > kMaxListedProblems) overview.problems.resize(kMaxListedProblems);
  return overview;
}

}  // namespace skerry::platform::dashboard
