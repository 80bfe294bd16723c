// SPDX-License-Identifier: Apache-2.0
//
// FactFinder asks all parts of the platform at once for what the overview is made of.
#pragma once

#include <chrono>

#include "platform/dashboard/api/group_context.h"
#include "platform/dashboard/api/registry_routes.h"
#include "platform/dashboard/overview/overview.h"

namespace skerry::platform::dashboard {

/// Its calls must not overlap.
class FactFinder {
 public:
  /// `registry` must outlive the finder.
  FactFinder(QueryProxy& query, ApiGroups sources, RegistryRoutes& registry)
      : query_(query), sources_(std::move(sources)), registry_(registry) {}

  /// A part that cannot be asked is a problem among the facts.
  Task<OverviewFacts> gather();
  /// The values that no message may contain.
  Task<std::vector<std::string>> secrets() const;

 private:
  Task<> refresh_relations();
  Task<> add_relations(OverviewFacts* facts);

  QueryProxy& query_;
  const ApiGroups sources_;
  RegistryRoutes& registry_;
  /// From the metrics, and read only while a problem needs them.
  Dependencies calls_;
  std::map<std::string, std::set<std::string>> callees_;
  /// The services of "group/NAME" and "queue/NAME".
  std::map<std::string, std::string> owners_;
  std::chrono::steady_clock::time_point next_refresh_;
};

}  // namespace skerry::platform::dashboard
