// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/status_text.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/dashboard/incident_report.h"
#include "platform/dashboard/overview_report.h"
#include "platform/operations/printable_text.h"

namespace skerry::cmd {
namespace {

namespace dashboard = platform::dashboard;

// Unlike a table cell, a cause or a link is of no use when it is cut short.
std::string whole_line(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
  return platform::is_plain_text(text) ? text : platform::escaped_bytes(text);
}

std::string_view severity_word(dashboard::Severity severity) {
  if (severity == dashboard::Severity::kCritical) return "critical";
  return severity == dashboard::Severity::kError ? "error" : "warning";
}

std::string problem_text(const dashboard::Problem& problem, std::string_view url) {
  std::string text = fmt::format("\n{}: {}\n", severity_word(problem.severity), whole_line(problem.title));
  if (!problem.cause.empty()) text += fmt::format("  {}\n", whole_line(problem.cause));
  return text + fmt::format("  since {}  {}/{}\n", whole_line(problem.since), url, whole_line(problem.link));
}

std::string incident_text(const dashboard::Incident& incident, std::string_view url) {
  std::string text;
  if (!incident.origin.empty()) text += fmt::format("  origin: {}\n", whole_line(incident.origin));
  if (!incident.doubt.empty()) text += fmt::format("  uncertain: {}\n", whole_line(incident.doubt));
  if (!incident.victims.empty())
    text += fmt::format("  only victims: {}\n", whole_line(fmt::format("{}", fmt::join(incident.victims, ", "))));
  const std::string_view state = incident.silenced         ? "silenced"
                                 : incident.is_undelivered ? "maybe not delivered"
                                 : incident.opened         ? "reported"
                                                           : "incident";
  return text + fmt::format("  {}: problem={}  {}/#/incidents/{}\n", state, whole_line(incident.key), url,
                            whole_line(incident.id));
}

std::string figure_text(std::optional<double> value, double factor = 1, int decimals = 0, std::string_view unit = "") {
  return value ? fmt::format("{:.{}f}{}", *value * factor, decimals, unit) : "-";
}

}  // namespace

Result<std::string> overview_text(std::string_view json, std::string_view url) {
  const Result<dashboard::Overview> overview = parse_json<dashboard::Overview>(json);
  if (!overview) return fail(overview.error());
  std::string text = whole_line(overview->summary) + "\n";
  // The problems of an incident stand together, at the place of its worst.
  std::set<std::string> printed;
  for (const dashboard::Problem& problem : overview->problems) {
    const auto incident = std::ranges::find(overview->incidents, problem.incident, &dashboard::Incident::id);
    if (incident == overview->incidents.end()) {
      text += problem_text(problem, url);
    } else if (printed.insert(incident->id).second) {
      for (const dashboard::Problem& part : overview->problems) {
        if (part.incident == incident->id) text += problem_text(part, url);
      }
      text += incident_text(*incident, url);
    }
  }
  return text;
}

Result<std::string> search_text(std::string_view json, std::string_view url) {
  const Result<dashboard::SearchResults> results = parse_json<dashboard::SearchResults>(json);
  if (!results) return fail(results.error());
  std::string text = results->hits.empty() ? "nothing matches\n" : "";
  for (const dashboard::SearchHit& hit : results->hits) {
    text += fmt::format("{}: {}  {}\n  {}/{}\n", whole_line(hit.kind), whole_line(hit.title), whole_line(hit.detail),
                        url, whole_line(hit.link));
  }
  for (const std::string& failure : results->failures) text += fmt::format("warning: {}\n", whole_line(failure));
  return text;
}

Result<std::string> changes_text(std::string_view json) {
  const Result<dashboard::ChangeList> list = parse_json<dashboard::ChangeList>(json);
  if (!list) return fail(list.error());
  TextTable table({"TIME", "WHO", "WHAT", "RESULT"});
  for (const dashboard::Change& change : list->changes) {
    table.add({change.time, change.actor, change.what, change.error ? "failed: " + *change.error : "done"});
  }
  return table.empty() ? "nothing has been changed\n" : table.text();
}

Result<std::string> timeline_text(std::string_view json) {
  const Result<dashboard::Timeline> timeline = parse_json<dashboard::Timeline>(json, {.bytes_max = json.size()});
  if (!timeline) return fail(timeline.error());
  std::string text = timeline->entries.empty() ? "nothing has changed in this period\n" : "";
  for (const dashboard::TimelineEntry& entry : timeline->entries) {
    std::string what = entry.what;
    if (!entry.actor.empty()) what += fmt::format(" (by {})", entry.actor);
    if (entry.error) what += "; failed: " + *entry.error;
    text += fmt::format("{}  {:<7}  {}\n", whole_line(entry.time), whole_line(entry.kind), whole_line(what));
  }
  if (timeline->more) text += "older changes are left out; raise --limit, or set --to\n";
  for (const std::string& warning : timeline->warnings) text += fmt::format("warning: {}\n", whole_line(warning));
  return text;
}

Result<std::string> resources_text(std::string_view json) {
  const Result<dashboard::ResourceList> list = parse_json<dashboard::ResourceList>(json, {.bytes_max = json.size()});
  if (!list) return fail(list.error());
  TextTable table({"INSTANCE", "CPU", "MEMORY", "TASKS", "REQUESTS", "FILES", "SQL IN USE", "SQL WAITING"});
  for (const dashboard::InstanceResources& one : list->instances) {
    std::string pool = "-";
    if (one.sql_connections) {
      pool = fmt::format("{:.0f} of {}", *one.sql_connections - one.sql_idle_connections.value_or(0),
                         figure_text(one.sql_max_connections));
    }
    table.add({one.instance, figure_text(one.cpu_cores, 100, 1, "%"),
               figure_text(one.memory_bytes, 1.0 / (1 << 20), 1, " MiB"), figure_text(one.tasks),
               figure_text(one.requests_in_flight), figure_text(one.open_files), pool,
               figure_text(one.sql_waiting_calls)});
  }
  return table.empty() ? "no instance has been scraped at that time\n" : table.text();
}

Result<std::string> objectives_text(std::string_view json) {
  const Result<dashboard::ObjectiveList> list = parse_json<dashboard::ObjectiveList>(json, {.bytes_max = json.size()});
  if (!list) return fail(list.error());
  TextTable table({"SERVICE", "OBJECTIVE", "TARGET", "ACHIEVED", "BUDGET LEFT", "BURN RATE"});
  for (const dashboard::Objective& one : list->objectives) {
    table.add({one.service, one.threshold.empty() ? one.kind : "within " + one.threshold,
               fmt::format("{:.6g}%", 100 * one.target), figure_text(one.achieved, 100, 3, "%"),
               figure_text(one.budget_left, 100, 0, "%"), figure_text(one.burn_rate, 1, 1)});
  }
  return table.empty() ? "no service has objectives; give one an `slo` in the project file\n" : table.text();
}

}  // namespace skerry::cmd
