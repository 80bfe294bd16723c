// SPDX-License-Identifier: Apache-2.0
//
// Merges stored profiles. CPU time and allocations add up over the time range. Memory in use does not: it is the sum of
// the last profile of each instance that still ran when the last one in the range was taken.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "platform/collector/profiles/profile_store.h"
#include "skerry/profile/internal/profile.h"
#include "skerry/profile/internal/profile_kind.h"

namespace skerry::platform::collector {

/// Of more profiles, a query reads this many, spread over the range, and scales them up.
inline constexpr std::size_t kMaxMergedProfiles = 500;
/// The instances, and the versions, that a query lists.
inline constexpr std::size_t kMaxProfileChoices = 1000;

struct ProfileSelection {
  std::string service;
  /// Empty for all.
  std::string instance = {};
  std::string version = {};
  /// In milliseconds since the epoch.
  std::int64_t from = 0;
  std::int64_t to = INT64_MAX;
};

struct MergedProfiles {
  profile::Profile profile;
  std::size_t count = 0;
  /// All in the time range, whichever are selected. Versions are in the order in which they first appear.
  std::set<std::string> instances = {};
  std::vector<std::string> versions = {};
};

/// Blocks.
Result<MergedProfiles> merge_profiles(const ProfileStore& store, const profile::ProfileKind& kind,
                                      const ProfileSelection& selection);

/// Returns `base` as if it covered as much time as `compared`, or for memory in use, as many instances.
profile::Profile scaled_like(const MergedProfiles& base, const MergedProfiles& compared,
                             const profile::ProfileKind& kind);

}  // namespace skerry::platform::collector
