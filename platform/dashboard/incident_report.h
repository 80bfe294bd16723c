// SPDX-License-Identifier: Apache-2.0
//
// The results of /api/timeline, /api/performance/resources and /api/objectives, as the dashboard returns them and
// `skerry ctl` reads them. docs/reference/dashboard-api.md describes the fields.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::platform::dashboard {

struct TimelineEntry {
  std::string time;
  /// "release", "restart", "crash", "config", "routes", "scaling", "action" or "call".
  std::string kind = {};
  std::string what = {};
  /// Empty if it concerns the whole system.
  std::vector<std::string> services = {};
  std::string actor = {};
  /// The page that shows more.
  std::string link = {};
  std::string trace_id = {};
  std::optional<std::string> error = {};
};
BOOST_DESCRIBE_STRUCT(TimelineEntry, (), (time, kind, what, services, actor, link, trace_id, error))

struct Timeline {
  /// Newest first.
  std::vector<TimelineEntry> entries;
  /// Whether older entries of the range are left out.
  bool more = false;
  /// The sources that could not be read, with the reason.
  std::vector<std::string> warnings = {};
};
BOOST_DESCRIBE_STRUCT(Timeline, (), (entries, more, warnings))

struct InstanceResources {
  std::string service;
  std::string instance = {};
  std::string version = {};
  std::optional<double> cpu_cores = {};
  std::optional<double> memory_bytes = {};
  std::optional<double> threads = {};
  std::optional<double> open_files = {};
  std::optional<double> tasks = {};
  std::optional<double> requests_in_flight = {};
  std::optional<double> sql_connections = {};
  std::optional<double> sql_idle_connections = {};
  std::optional<double> sql_max_connections = {};
  std::optional<double> sql_waiting_calls = {};
};
BOOST_DESCRIBE_STRUCT(InstanceResources, (),
                      (service, instance, version, cpu_cores, memory_bytes, threads, open_files, tasks,
                       requests_in_flight, sql_connections, sql_idle_connections, sql_max_connections,
                       sql_waiting_calls))

struct ResourceList {
  std::string time;
  std::vector<InstanceResources> instances = {};
};
BOOST_DESCRIBE_STRUCT(ResourceList, (), (time, instances))

/// Shares are between 0 and 1. The optional ones are unset without requests.
struct Objective {
  std::string service;
  /// "availability" or "latency".
  std::string kind = {};
  /// The time within which a request must finish: "300ms".
  std::string threshold = {};
  /// The share of requests that must be good, and the share that was.
  double target = 0;
  std::optional<double> achieved = {};
  /// Negative if the budget is overspent.
  std::optional<double> budget_left = {};
  /// How many times faster than allowed the budget was spent in the last hour.
  std::optional<double> burn_rate = {};
  /// PromQL for the share of bad requests.
  std::string query = {};
};
BOOST_DESCRIBE_STRUCT(Objective, (), (service, kind, threshold, target, achieved, budget_left, burn_rate, query))

struct ObjectiveList {
  /// The least budget first.
  std::vector<Objective> objectives;
};
BOOST_DESCRIBE_STRUCT(ObjectiveList, (), (objectives))

}  // namespace skerry::platform::dashboard
