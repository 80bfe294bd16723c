// SPDX-License-Identifier: Apache-2.0
//
// The `scale` mapping of a service in the project file.
//
//   scale: {min: 0, max: 10, concurrency: 50, idle_timeout: 30s}
//   scale: {min: 0, max: 4, lag: {topics: [shop.payments], group: risk, threshold: 100}}
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "platform/scaling/scale_policy.h"

namespace skerry::platform {

class Fields;

/// The maximum number of instances per service.
inline constexpr std::uint32_t kMaxInstances = 1'000;

struct LagEntry {
  /// The file may also say `topic: NAME`.
  std::vector<std::string> topics;
  /// The consumer group. The reader of the file replaces an empty one with the service's name.
  std::string group = {};
  std::uint32_t threshold = ScalePolicy().lag_threshold;
  std::chrono::milliseconds interval = ScalePolicy().lag_interval;

  void declare(Fields& fields);
  bool operator==(const LagEntry&) const = default;
};

struct ScaleEntry {
  std::uint32_t min = ScalePolicy().min;
  std::uint32_t max = ScalePolicy().max;
  std::uint32_t concurrency = ScalePolicy().concurrency;
  std::uint32_t target_utilization = ScalePolicy().target_utilization;
  std::uint32_t max_waiting = ScalePolicy().max_waiting;
  std::chrono::milliseconds start_timeout = ScalePolicy().start_timeout;
  std::chrono::milliseconds idle_timeout = ScalePolicy().idle_timeout;
  std::chrono::milliseconds window = ScalePolicy().window;
  std::optional<LagEntry> lag = {};

  void declare(Fields& fields);
  ScalePolicy policy() const;
  bool operator==(const ScaleEntry&) const = default;
};

}  // namespace skerry::platform
