// SPDX-License-Identifier: Apache-2.0
//
// The results of /api/overview, /api/incidents, /api/search and /api/changes, as the dashboard returns them and `skerry
// ctl` reads them. docs/reference/dashboard-api.md describes the fields.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/dashboard/api_group.h"
#include "platform/dashboard/incident_report.h"

namespace skerry::platform::dashboard {

struct ServiceSummary {
  std::string name;
  std::string state;
  bool healthy = true;
};
BOOST_DESCRIBE_STRUCT(ServiceSummary, (), (name, state, healthy))

struct FiringAlert {
  std::string id;
  std::map<std::string, std::string> labels = {};
  std::map<std::string, std::string> annotations = {};
  std::string since = {};
  /// Silenced or inhibited.
  bool suppressed = false;
  bool silenced = false;
};
BOOST_DESCRIBE_STRUCT(FiringAlert, (), (id, labels, annotations, since, suppressed, silenced))

struct IncidentContext {
  /// What changed just before, the likeliest cause first.
  std::vector<TimelineEntry> changes = {};
  /// "payment logged: no such column: currency"
  std::string log = {};
  /// What could not be read, with the reason.
  std::vector<std::string> missing = {};
};
BOOST_DESCRIBE_STRUCT(IncidentContext, (), (changes, log, missing))

/// The problems that have one origin.
struct Incident {
  /// Of this episode.
  std::string id = {};
  /// The label `problem` of its alert, which is the same when it happens again: "service/payment".
  std::string key = {};
  Severity severity = Severity::kWarning;
  /// What users suffer.
  std::string title = {};
  /// "the database of payment", its ID, and the service that it is or belongs to. Empty if they are unknown.
  std::string origin = {};
  std::string origin_id = {};
  std::string service = {};
  /// The origin's errors or waits, one on each line.
  std::string cause = {};
  bool is_wait = false;
  /// Why the origin may be wrong.
  std::string doubt = {};
  std::vector<std::string> victims = {};
  std::string trace_id = {};
  std::string since = {};
  /// When it had lasted long enough to be sent, and the label `service` with which it was.
  std::optional<std::string> opened = {};
  std::string alert_service = {};
  std::optional<std::string> until = {};
  bool silenced = false;
  std::optional<IncidentContext> context = {};
  /// Empty in lists.
  std::vector<Problem> problems = {};
  /// Set while it is open and messages do not reach some receiver.
  std::optional<bool> is_undelivered = {};
};
BOOST_DESCRIBE_STRUCT(Incident, (),
                      (id, key, severity, title, origin, origin_id, service, cause, is_wait, doubt, victims, trace_id,
                       since, opened, alert_service, until, silenced, context, problems, is_undelivered))

struct IncidentList {
  /// The open ones, and then those that have ended, newest first.
  std::vector<Incident> incidents = {};
  /// Whether incidents are sent to receivers. Only then are they recorded.
  bool sending = false;
};
BOOST_DESCRIBE_STRUCT(IncidentList, (), (incidents, sending))

struct Overview {
  /// "All 7 services are healthy", "3 problems".
  std::string summary;
  /// Worst first.
  std::vector<Problem> problems = {};
  /// By name.
  std::vector<ServiceSummary> services = {};
  std::vector<FiringAlert> alerts = {};
  /// Worst first.
  std::vector<Incident> incidents = {};
};
BOOST_DESCRIBE_STRUCT(Overview, (), (summary, problems, services, alerts, incidents))

struct SearchResults {
  /// Exact hits first.
  std::vector<SearchHit> hits = {};
  /// The parts of the platform that could not be searched, with the reason.
  std::vector<std::string> failures = {};
};
BOOST_DESCRIBE_STRUCT(SearchResults, (), (hits, failures))

struct Change {
  std::string time;
  std::string actor = {};
  /// The client's IP address.
  std::string address = {};
  std::string what = {};
  /// The method and path.
  std::string request = {};
  /// Why the change failed.
  std::optional<std::string> error = {};
};
BOOST_DESCRIBE_STRUCT(Change, (), (time, actor, address, what, request, error))

struct ChangeList {
  std::vector<Change> changes;
};
BOOST_DESCRIBE_STRUCT(ChangeList, (), (changes))

}  // namespace skerry::platform::dashboard
