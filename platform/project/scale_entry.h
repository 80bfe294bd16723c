// SPDX-License-Identifier: Apache-2.0
//
// The `scale` mapping of a service in the project file, as written.
//
//   scale: {min: 0, max: 10, concurrency: 50, idle_timeout: 30s}
//   scale: {min: 0, max: 4, lag: {topics: [shop.payments], group: risk, threshold: 100}}
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/scaling/scale_policy.h"
#include "skerry/base/json.h"

namespace skerry::platform {

/// The maximum number of instances per service.
inline constexpr std::uint32_t kMaxInstances = 100;

struct LagEntry {
  /// The file may also say `topic: NAME`.
  std::vector<std::string> topics;
  /// The consumer group. The reader of the file replaces an empty one with the service's name.
  std::string group = {};
  std::uint32_t threshold = ScalePolicy().lag_threshold;
  /// A duration; empty for the default.
  std::string interval = {};

  static constexpr std::array<std::string_view, 1> kRequiredFields{"topics"};
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(LagEntry, (), (topics, group, threshold, interval))

struct ScaleEntry {
  std::uint32_t min = ScalePolicy().min;
  std::uint32_t max = ScalePolicy().max;
  std::uint32_t concurrency = ScalePolicy().concurrency;
  std::uint32_t target_utilization = ScalePolicy().target_utilization;
  std::uint32_t max_waiting = ScalePolicy().max_waiting;
  /// Durations such as "30s"; empty for the defaults.
  std::string start_timeout = {};
  std::string idle_timeout = {};
  std::string window = {};
  std::optional<LagEntry> lag = {};

  Result<> validate() const;
  /// Precondition: the entry is valid.
  ScalePolicy policy() const;
};
BOOST_DESCRIBE_STRUCT(ScaleEntry, (),
                      (min, max, concurrency, target_utilization, max_waiting, start_timeout, idle_timeout, window,
                       lag))

}  // namespace skerry::platform
