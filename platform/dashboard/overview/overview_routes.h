// SPDX-License-Identifier: Apache-2.0
//
// GET /api/overview. Asks all parts of the platform at once, when a request arrives and not otherwise.
#pragma once

#include <chrono>
#include <memory>
#include <optional>

#include "platform/dashboard/api/group_context.h"
#include "platform/dashboard/api/registry_routes.h"
#include "platform/dashboard/overview/overview.h"
#include "skerry/async/sync.h"

namespace skerry::platform::dashboard {

/// Requests within this time share one overview.
inline constexpr std::chrono::seconds kOverviewFreshness{1};
/// When nobody has looked for this long, a problem that is there again may be a new one.
inline constexpr std::chrono::minutes kMaxProblemGap{5};

class OverviewRoutes : public ApiGroup {
 public:
  /// `registry` must outlive the group.
  OverviewRoutes(const GroupContext& context, ApiGroups sources, RegistryRoutes& registry)
      : query_(context.query), sources_(std::move(sources)), registry_(registry) {}

  void add_routes(http::Routes& routes) override;

 private:
  Task<Overview> current();
  Task<OverviewFacts> gather();

  QueryProxy& query_;
  const ApiGroups sources_;
  RegistryRoutes& registry_;

  /// Guards the members below.
  Mutex gathering_;
  Overview latest_;
  std::optional<std::chrono::steady_clock::time_point> gathered_at_;
  FirstSeen first_seen_;
};

}  // namespace skerry::platform::dashboard
