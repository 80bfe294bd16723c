// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/changes/timeline.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "platform/dashboard/changes/change_log.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/internal/text.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::dashboard {
namespace {

using ChangeTime = std::chrono::sys_time<std::chrono::milliseconds>;

/// The gateway's document, as the history and the log name it.
constexpr std::string_view kGatewayName = "gateway";
/// Takes the place of a document for the gateway's switches.
constexpr std::string_view kSwitches = "switches";

struct TimedEntry {
  ChangeTime time;
  TimelineEntry entry;
  /// The configuration document, if it is about one.
  std::string document = {};
};

ChangeTime change_time_of(const std::string& text) {
  const std::optional<Rfc3339Time> time = parse_rfc3339(text);
  return time ? time->whole + std::chrono::floor<std::chrono::milliseconds>(time->fraction) : ChangeTime();
}

std::string page_of_service(const std::string& name) { return "#/services/" + http::percent_encode(name); }

std::string page_of_document(std::string_view name) {
  std::string link = "#/config";
  for (int part = 0; part < 2; ++part) link += "/" + http::percent_encode(take_until(name, '/'));
  return link + "/" + http::percent_encode(name);
}

void add_service(TimelineEntry& entry, const std::string& name) {
  if (!name.empty() && std::ranges::count(entry.services, name) == 0) entry.services.push_back(name);
}

// The history has the successful changes of documents.
std::optional<TimedEntry> entry_of_request(const Change& change) {
  TimelineEntry entry{.time = change.time, .kind = "action", .what = change.what, .actor = change.actor};
  entry.error = change.error;
  std::string_view path = change.request;
  take_until(path, ' ');
  constexpr std::string_view kServices = "/api/project/services/";
  if (path.starts_with("/api/config/")) {
    if (!change.error) return std::nullopt;
    entry.kind = "config";
  } else if (path.starts_with("/api/catalog/")) {
    entry.kind = "call";
  } else if (path.starts_with("/api/gateway/") && !change.error) {
    entry.kind = "routes";
    entry.link = "#/gateway/mechanisms";
    return TimedEntry{change_time_of(change.time), std::move(entry), std::string(kSwitches)};
  } else if (path.starts_with(kServices)) {
    path.remove_prefix(kServices.size());
    add_service(entry, http::percent_decode(take_until(path, '/')).value_or(""));
    entry.kind = path == "restart" ? "restart" : path == "releases" || path == "rollback" ? "release" : "scaling";
    if (!entry.services.empty()) entry.link = page_of_service(entry.services.front());
  }
  return TimedEntry{change_time_of(change.time), std::move(entry)};
}

TimedEntry entry_of_document(const config::Change& change) {
  const std::string name = fmt::format("{}/{}/{}", change.namespace_, change.group, change.data_id);
  std::string action = config::action_name(change.action);
  std::ranges::replace(action, '_', ' ');
  TimelineEntry entry{.time = {},
                      .kind = change.data_id == kGatewayName ? "routes" : "config",
                      .what = fmt::format("{}: {} of version {}{}{}", name, action, change.version,
                                          change.comment.empty() ? "" : ": ", change.comment),
                      .actor = change.author,
                      .link = page_of_document(name)};
  return {ChangeTime(std::chrono::milliseconds(change.time_ms)), std::move(entry), name};
}

TimedEntry entry_of_command(const RegistryChange& change) {
  TimelineEntry entry{.time = {}, .kind = change.kind, .what = change.what, .actor = change.actor};
  add_service(entry, change.service);
  if (!change.service.empty()) entry.link = page_of_service(change.service);
  return {ChangeTime(std::chrono::milliseconds(change.time_ms)), std::move(entry)};
}

TimedEntry entry_of_line(const StoredLine& line) {
  TimedEntry made{change_time_of(line.time), {.time = {}, .kind = line.field("change"), .what = line.message}};
  TimelineEntry& entry = made.entry;
  entry.actor = line.field("actor");
  // The supervisor's lines are about other services.
  const bool is_platform = line.service == "skerry" || entry.kind == "routes";
  add_service(entry, is_platform ? line.field("about") : line.service);
  if (!entry.services.empty()) entry.link = page_of_service(entry.services.front());
  if (entry.kind == "crash") entry.trace_id = line.trace_id;
  if (entry.kind == "routes") entry.link = "#/gateway";
  if (const std::string source = line.field("source"); entry.kind == "routes" && !source.empty()) {
    entry.what = "the gateway applied a new version of its configuration from the " + source;
    if (source != "file") made.document = kGatewayName;
  }
  if (const std::string position = line.field("position"); entry.kind == "routes" && !position.empty()) {
    made.document = kSwitches;
    const std::string name = line.field("name");
    entry.what = fmt::format("set the gateway's {} of {} to {}", line.field("kind"), name.empty() ? "everything" : name,
                             position);
    entry.link = "#/gateway/mechanisms";
  }
  if (const std::string key = line.field("key"); entry.kind == "config" && !key.empty()) {
    made.document = key;
    entry.what = key + " has changed";
    entry.link = page_of_document(key);
  }
  return made;
}

// Every instance reports a changed document or route, and the history or the dashboard may know it too.
bool is_same_change(const TimedEntry& known, const TimedEntry& report) {
  if (std::chrono::abs(known.time - report.time) > kSameChangeTime || known.entry.kind != report.entry.kind)
    return false;
  if (report.entry.kind == "routes" && report.document.empty()) {
    return known.entry.what == report.entry.what &&
           std::chrono::abs(known.time - report.time) < std::chrono::seconds(1);
  }
  return !report.document.empty() &&
         (known.document == report.document || known.document.ends_with("/" + report.document));
}

/// The entries, and which instances have reported each of them.
class ChangeMerger {
 public:
  void add(TimedEntry entry) {
    const ChangeTime time = entry.time;
    entries_.emplace(time, Known{std::move(entry)});
  }

  // An instance reports each change once, so its second report is about another change.
  void add_report(TimedEntry report, const std::string& reporter) {
    const auto end = entries_.upper_bound(report.time + std::chrono::seconds(1));
    const auto begin = entries_.lower_bound(report.time - kSameChangeTime);
    for (auto next = end; next != begin;) {
      Known& known = (--next)->second;
      if (!is_same_change(known.timed, report)) continue;
      if (!known.reporters.insert(reporter).second) break;
      for (const std::string& service : report.entry.services) add_service(known.timed.entry, service);
      return;
    }
    const ChangeTime time = report.time;
    entries_.emplace(time, Known{std::move(report), {reporter}});
  }

  /// Whether a change at about this time accounts for instances of the service that start or stop.
  bool explains(const std::string& service, ChangeTime time) const {
    const auto end = entries_.upper_bound(time + kSameChangeTime);
    return std::any_of(entries_.lower_bound(time - kSameChangeTime), end, [&](const auto& known) {
      const TimelineEntry& entry = known.second.timed.entry;
      const bool restarts = entry.kind == "restart" || entry.kind == "release";
      if (entry.services.empty()) return restarts;
      return (restarts || entry.kind == "crash" || entry.kind == "scaling") && entry.services.front() == service;
    });
  }

  std::vector<TimelineEntry> newest_first() && {
    std::vector<TimelineEntry> all;
    for (auto known = entries_.rbegin(); known != entries_.rend(); ++known) {
      TimelineEntry& entry = all.emplace_back(std::move(known->second.timed.entry));
      entry.time = format_time(known->first);
      entry.what = telemetry::bounded_text(entry.what, kMaxChangeTextBytes);
    }
    return all;
  }

 private:
  struct Known {
    TimedEntry timed;
    std::set<std::string> reporters = {};
  };
  std::multimap<ChangeTime, Known> entries_;
};

/// Instances of one service that start and stop at about the same time, as under Kubernetes.
struct Turnover {
  ChangeTime first;
  ChangeTime last;
  int started = 0;
  int stopped = 0;
  std::string new_version = {};
  std::string old_version = {};

  TimedEntry entry(const std::string& service) const {
    TimelineEntry made{.time = {}, .kind = "scaling", .services = {service}, .link = page_of_service(service)};
    std::vector<std::string> parts;
    const auto add = [&](int count, std::string_view verb, const std::string& version) {
      if (count == 0) return;
      parts.push_back(fmt::format("{} instance{} {}{}{}", count, count == 1 ? "" : "s", verb,
                                  version.empty() ? "" : " with version ", version));
    };
    add(started, "started", new_version);
    add(stopped, "stopped", old_version);
    if (started > 0 && stopped > 0) made.kind = new_version == old_version ? "restart" : "release";
    made.what = fmt::format("{}: {}", service, fmt::join(parts, ", "));
    return {first, std::move(made)};
  }
};

void add_to_turnover(std::vector<Turnover>& turnovers, const StoredLine& line) {
  const ChangeTime time = change_time_of(line.time);
  if (turnovers.empty() || time - turnovers.back().last > kSameChangeTime) turnovers.push_back({time, time});
  Turnover& turnover = turnovers.back();
  turnover.last = time;
  const bool starts = line.field("change") == "start";
  ++(starts ? turnover.started : turnover.stopped);
  (starts ? turnover.new_version : turnover.old_version) = line.field("service.version");
}

}  // namespace

std::vector<TimelineEntry> timeline_of(const TimelineFacts& facts) {
  ChangeMerger merger;
  for (const Change& request : facts.requests) {
    if (std::optional<TimedEntry> entry = entry_of_request(request)) merger.add(*std::move(entry));
  }
  for (const config::Change& change : facts.documents) {
    // It has the time at which the value was replaced, not that at which it was written.
    if (change.action != config::Action::kAdopt) merger.add(entry_of_document(change));
  }
  std::multimap<ChangeTime, const StoredLine*> lines;
  for (const StoredLine& line : facts.lines) lines.emplace(change_time_of(line.time), &line);
  std::map<std::string, std::vector<Turnover>> turnovers;
  for (const auto& [time, line] : lines) {
    const std::string kind = line->field("change");
    if (kind == "start" || kind == "stop") {
      add_to_turnover(turnovers[line->service], *line);
    } else {
      merger.add_report(entry_of_line(*line), line->service + "/" + line->instance);
    }
  }
  std::vector<TimedEntry> unexplained;
  for (const auto& [service, all] : turnovers) {
    for (const Turnover& one : all) {
      if (!merger.explains(service, one.first)) unexplained.push_back(one.entry(service));
    }
  }
  for (TimedEntry& entry : unexplained) merger.add(std::move(entry));
  // These come last, because they start and stop no process, and so explain nothing.
  for (const RegistryChange& change : facts.commands) merger.add(entry_of_command(change));
  return std::move(merger).newest_first();
}

}  // namespace skerry::platform::dashboard
