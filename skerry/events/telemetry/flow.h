// SPDX-License-Identifier: Apache-2.0
//
// Tracks which event the current task is handling, so that events it publishes get correlation and causation ids. The
// ids propagate in the task's baggage to awaited and spawned tasks, and over HTTP and gRPC, so events published by
// called services are linked too.
#pragma once

#include <string>
#include <string_view>

#include "skerry/events/cloud_event.h"
#include "skerry/telemetry/ambient.h"

namespace skerry::events::internal {

inline constexpr std::string_view kCorrelationBaggage = "correlationid";
inline constexpr std::string_view kCausationBaggage = "causationid";

/// Empty if the current task is not handling an event, or if a caller sent IDs that are invalid in an event.
struct Flow {
  std::string correlation_id;
  std::string causation_id;
};

Flow current_flow();

/// Sets `event` as the task's current event for the guard's lifetime.
class [[nodiscard]] FlowGuard {
 public:
  explicit FlowGuard(const CloudEvent& event);

 private:
  telemetry::BaggageGuard guard_;
};

}  // namespace skerry::events::internal
