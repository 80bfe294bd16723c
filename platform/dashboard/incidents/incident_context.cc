// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/incidents/incident_context.h"

#include <algorithm>
#include <utility>

#include "platform/dashboard/overview/overview.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/text.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::dashboard {
namespace {

/// A problem's beginning is known only to within one look or one scrape.
constexpr std::chrono::seconds kOnsetMargin{15};
/// A start says little unless the incident follows at once.
constexpr std::chrono::seconds kStartsBefore{30};

std::chrono::sys_seconds onset_of(const Incident& incident) {
  using Time = std::chrono::sys_time<std::chrono::milliseconds>;
  const Result<Time> since = from_json<Time>(boost::json::value(incident.since));
  return std::chrono::floor<std::chrono::seconds>(since ? *since : system_now());
}

// The service that holds the innermost span, also where the origin is something that it calls.
std::string reporter_of(const Incident& incident) {
  for (const Problem& problem : incident.problems) {
    if (!incident.trace_id.empty() && problem.link.contains(incident.trace_id)) return problem.service;
  }
  return incident.service;
}

Task<std::string> find_logged_error(QueryProxy* query, Incident incident, Period period) {
  const std::string service = reporter_of(incident);
  if (service.empty()) co_return "";
  const std::string filters = fmt::format("{}&service={}", period.query(), http::percent_encode(service));
  StoredLines found;
  if (!incident.trace_id.empty()) {
    found = co_await read_stored_lines(
        query, fmt::format("{}&level=warning&trace_id={}", filters, http::percent_encode(incident.trace_id)), 1);
  }
  // A program without an SDK logs no trace ID. An error has little to do with a wait, though.
  if (found.lines.empty() && !incident.is_wait) found = co_await read_stored_lines(query, filters + "&level=error", 1);
  co_return found.lines.empty() ? "" : fmt::format("{} logged: {}", service, gist_of(found.lines.front()));
}

}  // namespace

std::vector<TimelineEntry> changes_before(const Incident& incident, const std::vector<TimelineEntry>& entries) {
  const std::string latest = format_time(onset_of(incident) + kOnsetMargin);
  const std::string earliest_start = format_time(onset_of(incident) - kStartsBefore);
  const std::string reporter = reporter_of(incident);
  const auto distance = [&](const TimelineEntry& entry) {
    const auto names = [&](const std::string& service) { return std::ranges::count(entry.services, service) > 0; };
    if (names(incident.service) || names(reporter)) return 0;
    return entry.services.empty() ? 1 : std::ranges::any_of(incident.victims, names) ? 2 : 3;
  };
  std::vector<TimelineEntry> kept;
  for (const TimelineEntry& entry : entries) {
    const bool is_own_crash = entry.kind == "crash" && distance(entry) == 0;
    const bool is_routine =
        entry.actor.empty() && (entry.kind == "scaling" || (entry.kind == "restart" && distance(entry) > 0));
    if (entry.kind == "call" || entry.error || distance(entry) == 3 || (entry.time > latest && !is_own_crash) ||
        (is_routine && entry.time < earliest_start))
      continue;
    const auto is_same = [&](const TimelineEntry& other) {
      return other.kind == entry.kind && other.services == entry.services && (is_own_crash || other.what == entry.what);
    };
    if (std::ranges::none_of(kept, is_same)) kept.push_back(entry);
  }
  std::ranges::sort(kept, std::greater(),
                    [&](const TimelineEntry& one) { return std::pair(-distance(one), one.time); });
  if (kept.size() > kMaxIncidentChanges) kept.resize(kMaxIncidentChanges);
  return kept;
}

std::string gist_of(const StoredLine& line) {
  const std::string_view message = trim(line.message, " \r\n");
  // Python prints the exception after the last frame, whose lines are indented. The others print it first.
  std::string_view rest = message;
  if (const std::size_t frame = message.rfind("\n  File \""); frame != std::string_view::npos) {
    rest.remove_prefix(frame + 1);
    while (rest.starts_with(' ') && rest.contains('\n')) take_until(rest, '\n');
  }
  std::string gist(take_until(rest, '\n'));
  for (const char* name : {"error", "exception.message"}) {
    const std::string value = line.field(name);
    if (!value.empty() && !gist.contains(value)) gist += ": " + value.substr(0, value.find('\n'));
  }
  return telemetry::bounded_text(gist, kMaxProblemTextBytes);
}

Task<IncidentContext> find_incident_context(QueryProxy* query, TimelineRoutes* timeline, Incident incident) {
  const std::chrono::sys_seconds onset = onset_of(incident);
  const auto end = std::min(std::chrono::ceil<std::chrono::seconds>(system_now()), onset + kChangesBefore);
  Timeline changes = co_await timeline->between({onset - kChangesBefore, std::max(end, onset)});
  IncidentContext context{.changes = changes_before(incident, changes.entries), .missing = std::move(changes.warnings)};
  const Period logged{onset - kOnsetMargin, std::max(onset, std::chrono::ceil<std::chrono::seconds>(system_now()))};
  const Result<std::string> log =
      co_await with_timeout(kSourceTimeout, find_logged_error(query, std::move(incident), logged)).result();
  if (log) context.log = *log;
  if (!log) context.missing.push_back("the log is missing: " + log.error().message());
  co_return context;
}

}  // namespace skerry::platform::dashboard
