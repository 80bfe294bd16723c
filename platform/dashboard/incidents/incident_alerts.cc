// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/incidents/incident_alerts.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "platform/watch/secret_hiding.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::dashboard {
namespace {

constexpr std::size_t kMaxAnnotationBytes = 2000;
constexpr std::size_t kMaxOtherProblems = 4;

std::string single_line(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  return text;
}

}  // namespace

IncidentAlert alert_of(const Incident& incident, const AlertStyle& style, const std::string& expires) {
  const std::string url = fmt::format("{}/#/incidents/{}", style.url, incident.id);
  IncidentAlert alert{.labels = style.labels,
                      .annotations = {{"url", url}},
                      .startsAt = incident.since,
                      .endsAt = std::max(incident.since, incident.until.value_or(expires)),
                      .generatorURL = url};
  alert.labels["alertname"] = "Problem";
  alert.labels["problem"] = incident.key;
  alert.labels["severity"] = incident.severity == Severity::kWarning ? "warning" : "critical";
  if (!incident.alert_service.empty()) alert.labels["service"] = incident.alert_service;
  const auto annotate = [&](const char* name, const std::string& text) {
    if (!text.empty())
      alert.annotations[name] = telemetry::bounded_text(without_secrets(text, style.secrets), kMaxAnnotationBytes);
  };
  annotate("summary", single_line(incident.title));
  annotate("origin", single_line(incident.origin));
  std::string cause = incident.cause;
  std::vector<std::string> changes;
  if (incident.context) {
    if (!incident.context->log.empty()) cause += (cause.empty() ? "" : "\n") + incident.context->log;
    for (const TimelineEntry& change : incident.context->changes) {
      changes.push_back(fmt::format("{}{} at {}", single_line(change.what),
                                    change.actor.empty() ? "" : " (by " + change.actor + ")", change.time));
    }
  }
  annotate("description", cause);
  annotate("doubt", incident.doubt);
  annotate("changes", fmt::format("{}", fmt::join(changes, "\n")));
  annotate("victims", fmt::format("{}", fmt::join(incident.victims, ", ")));
  std::vector<std::string> others;
  std::vector<std::string> ids;
  for (const Problem& problem : incident.problems) {
    // The collector needs only these to see which generated rules would repeat the incident.
    if (!problem.link.starts_with("#/trace")) ids.push_back(problem.id);
    if (problem.title != incident.title && !incident.cause.contains(problem.title) &&
        std::ranges::count(others, problem.title) == 0)
      others.push_back(single_line(problem.title));
  }
  if (others.size() > kMaxOtherProblems) {
    const std::size_t more = others.size() - kMaxOtherProblems;
    others.resize(kMaxOtherProblems);
    others.push_back(fmt::format("and {} more", more));
  }
  annotate("also", fmt::format("{}", fmt::join(others, "\n")));
  annotate("problem_ids", fmt::format("{}", fmt::join(ids, "\n")));
  return alert;
}

}  // namespace skerry::platform::dashboard
