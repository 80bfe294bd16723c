// SPDX-License-Identifier: Apache-2.0
//
// ScalePolicy is a service's `scale` setting in the form that the autoscaler and the gateway use. See
// docs/build/serverless.md.
#pragma once

#include <chrono>
#include <cstdint>

namespace skerry::platform {

struct ScalePolicy {
  std::uint32_t min = 0;
  std::uint32_t max = 10;
  /// The most requests that the gateway has in flight per ready instance.
  std::uint32_t concurrency = 100;
  /// The percentage of `concurrency` that scaling aims for.
  std::uint32_t target_utilization = 70;
  /// The number of waiting events that one instance is meant to handle.
  std::uint32_t lag_threshold = 10;
  std::uint32_t max_waiting = 10'000;
  std::chrono::milliseconds start_timeout{30'000};
  std::chrono::milliseconds idle_timeout{60'000};
  /// The stable window. The panic window is a tenth of it.
  std::chrono::milliseconds window{60'000};
  std::chrono::milliseconds lag_interval{500};
};

}  // namespace skerry::platform
