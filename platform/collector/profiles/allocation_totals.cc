// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/profiles/allocation_totals.h"

#include <algorithm>
#include <utility>

#include "skerry/profile/internal/pprof.h"

namespace skerry::platform::collector {

Result<std::optional<profile::Profile>> AllocationTotals::advance(profile::Profile totals,
                                                                  std::chrono::steady_clock::time_point now) {
  const std::string file = std::exchange(last_, profile::to_pprof(totals));
  const auto duration = now - std::exchange(last_time_, now);
  if (file.empty()) return std::nullopt;
  const Result<profile::Profile> before = profile::from_pprof(file);
  if (!before) return fail(before.error());
  profile::Profile added = profile::changes_between(*before, std::move(totals), duration);
  if (std::ranges::any_of(added.samples(), [](const auto& sample) { return std::ranges::min(sample.second) < 0; })) {
    return fail(
        Error::aborted("its totals have fallen; check whether it keeps restarting or shares its admin address"));
  }
  return added;
}

}  // namespace skerry::platform::collector
