// SPDX-License-Identifier: Apache-2.0
//
// The settings under `telemetry.profiles`. docs/operate/diagnostics.md explains them.
#pragma once

#include <chrono>
#include <cstddef>

#include "platform/settings/setting_types.h"

namespace skerry::platform::collector {

struct ProfilesSettings {
  bool enabled = false;
  /// How much time one profile covers. The next one follows at once.
  std::chrono::milliseconds interval = std::chrono::minutes(1);
  /// A prime, so that the samples do not keep step with periodic work.
  std::size_t cpu_rate = 19;
  std::chrono::milliseconds retention = std::chrono::days(7);
  ByteSize quota{std::uint64_t{256} << 20};
  ByteSize total_quota{std::uint64_t{2} << 30};
  std::size_t max_services = 1000;
  std::size_t max_instances = 1000;

  void declare(Fields& fields);
};

}  // namespace skerry::platform::collector
