// SPDX-License-Identifier: Apache-2.0
//
// Shows which series a metrics registry keeps for good.
#pragma once

#include <chrono>
#include <string>

#include "skerry/base/clock.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::telemetry {

/// The text of a scrape in an hour, if nothing changes until then.
inline std::string lasting_series(const Metrics& metrics) {
  (void)metrics.snapshot();
  const skerry::internal::SimulatedClock later{steady_now() + std::chrono::hours(1), system_now()};
  const skerry::internal::SimulatedClock* before = skerry::internal::set_thread_clock(&later);
  std::string text = metrics.text();
  skerry::internal::set_thread_clock(before);
  return text;
}

}  // namespace skerry::telemetry
