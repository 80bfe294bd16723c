// SPDX-License-Identifier: Apache-2.0
//
// AllocationTotals turns what an instance has allocated since its start into one profile per interval. Each profile
// begins where the last one ended, so a late or failed request neither loses an allocation nor counts it twice.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "skerry/base/result.h"
#include "skerry/profile/internal/profile.h"

namespace skerry::platform::collector {

/// Not thread-safe.
class AllocationTotals {
 public:
  /// Returns what was added since the previous call, and nothing on the first. Fails with ABORTED if a total has
  /// fallen; the next call then counts from this one. Blocks.
  Result<std::optional<profile::Profile>> advance(profile::Profile totals, std::chrono::steady_clock::time_point now);

 private:
  /// A pprof file, which takes far less memory than a Profile.
  std::string last_;
  std::chrono::steady_clock::time_point last_time_;
};

}  // namespace skerry::platform::collector
