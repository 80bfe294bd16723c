// SPDX-License-Identifier: Apache-2.0
//
// While a PublishingGuard lives, the events that its task and that task's children publish are dropped. The guard puts
// a random token into the task's baggage, where called services can see it. Only the tokens of living guards count, so
// a caller cannot switch publishing off by sending baggage.
#pragma once

#include <string>
#include <string_view>

#include "skerry/telemetry/ambient.h"

namespace skerry::events::internal {

inline constexpr std::string_view kReplayBaggage = "skerry.replay";

class [[nodiscard]] PublishingGuard {
 public:
  PublishingGuard();
  ~PublishingGuard();
  PublishingGuard(const PublishingGuard&) = delete;
  PublishingGuard& operator=(const PublishingGuard&) = delete;

  /// True if a guard covers the running task.
  static bool is_active();

 private:
  const std::string token_;
  telemetry::BaggageGuard baggage_;
};

}  // namespace skerry::events::internal
