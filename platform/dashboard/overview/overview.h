// SPDX-License-Identifier: Apache-2.0
//
// Turns what the parts of the platform report into the overview. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "platform/dashboard/api/registry_view.h"
#include "platform/dashboard/overview/evidence.h"
#include "platform/dashboard/overview_report.h"

namespace skerry::platform::dashboard {

/// The summary counts all problems; only the worst are listed.
inline constexpr std::size_t kMaxListedProblems = 1'000;
inline constexpr std::size_t kMaxProblemTextBytes = 500;

/// For each service, the IDs of the origins that it needs.
using Dependencies = std::map<std::string, std::set<std::string>>;

struct OverviewFacts {
  std::vector<Problem> problems;
  std::vector<ExpectedService> expected;
  RegistryView registry;
  /// Services that were scraped recently and have lost all their instances, and since when.
  std::map<std::string, std::string> vanished;
  /// Services of which only their spans tell.
  std::vector<std::string> traced_only;
  std::vector<FiringAlert> alerts;
  EvidenceById evidence;
  Dependencies dependencies;
};

/// When each current problem was first seen, by ID.
using FirstSeen = std::map<std::string, std::string>;

/// Updates `first_seen`, which dates the problems that do not say when they began. `now` is a result of format_time.
Overview overview_of(OverviewFacts facts, FirstSeen& first_seen, const std::string& now);

}  // namespace skerry::platform::dashboard
