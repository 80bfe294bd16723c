// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/routing/primary_choice.h"

#include <algorithm>

#include "skerry/base/internal/number.h"

namespace skerry::redis::internal {

std::optional<SentinelReport> read_sentinel_report(const Reply& state, const Reply& address) {
  if (address.elements().size() != 2) return std::nullopt;
  return SentinelReport{{address[0].text(), static_cast<std::uint16_t>(address[1].to_integer().value_or(0))},
                        parse_number<std::int64_t>(state.field("config-epoch").text())};
}

// Sentinels that are set up anew also have a low epoch, so it alone does not make a report outdated.
bool PrimaryChoice::has_missed_failover(const SentinelReport& report) const {
  return report.epoch && *report.epoch < epoch_ && std::ranges::count(replaced_, report.primary) > 0;
}

void PrimaryChoice::follow(const SentinelReport& report) {
  if (primary_ && *primary_ != report.primary) {
    std::erase(replaced_, report.primary);
    replaced_.push_back(*primary_);
    if (replaced_.size() > kMaxReplacedPrimaries) replaced_.pop_front();
    epoch_ = 0;
    has_warned_ = false;
  }
  primary_ = report.primary;
  epoch_ = std::max(epoch_, report.epoch.value_or(0));
}

}  // namespace skerry::redis::internal
