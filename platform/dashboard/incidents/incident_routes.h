// SPDX-License-Identifier: Apache-2.0
//
// GET /api/overview and /api/incidents, and the watch that reports incidents to the collector's receivers. Both take
// the same look, so a message says what the first page says. Without the watch, nothing is asked until a request comes.
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>

#include "platform/dashboard/changes/timeline_routes.h"
#include "platform/dashboard/incidents/incident_alerts.h"
#include "platform/dashboard/incidents/incident_file.h"
#include "platform/dashboard/incidents/incident_tracker.h"
#include "platform/dashboard/overview/fact_finder.h"
#include "skerry/async/sync.h"

namespace skerry::platform::dashboard {

/// Requests within this time share one overview.
inline constexpr std::chrono::seconds kOverviewFreshness{1};
/// How often a collector that sends no problems is asked whether that has changed.
inline constexpr std::chrono::seconds kIdleWatchInterval{60};

class IncidentRoutes : public ApiGroup {
 public:
  /// `registry` and `timeline` must outlive the group.
  IncidentRoutes(const GroupContext& context, ApiGroups sources, RegistryRoutes& registry, TimelineRoutes& timeline);

  void add_routes(http::Routes& routes) override;
  /// Starts the watch, if it does not run yet. `url` is the dashboard's own.
  void start_watch(std::string url);
  Task<> stop() override;

 private:
  Task<Overview> current();
  Task<Incident> show(std::string id);
  Task<> watch(std::string url);
  /// Returns the time until the next turn.
  Task<std::chrono::milliseconds> take_turn(std::string url);
  Task<> report(AlertStyle style, std::chrono::milliseconds interval);
  Task<> load();

  QueryProxy& query_;
  TimelineRoutes& timeline_;
  Event stopping_;
  Event watch_ended_;
  bool is_watching_ = false;

  /// Guards the members below.
  Mutex looking_;
  IncidentFile file_;
  FactFinder finder_;
  IncidentTracker tracker_;
  IncidentTiming timing_;
  std::vector<std::string> ignored_;
  Overview latest_;
  std::optional<std::chrono::steady_clock::time_point> gathered_at_;
  FirstSeen first_seen_;
  /// Why the watch has last failed.
  std::string watch_error_;
  /// The incidents whose end the collector must still hear of.
  std::set<std::string> reported_;
  /// See WatchOrders::failure.
  std::string delivery_error_;
};

}  // namespace skerry::platform::dashboard
