// SPDX-License-Identifier: Apache-2.0
//
// Pure functions that classify an aggregate's event as due, early or stale. OrderingGuard
// (skerry/events/subscriber/ordering_guard.h) stores the state in the database.
#pragma once

#include <cstdint>
#include <optional>

#include "skerry/events/subscribe.h"

namespace skerry::events::internal {

/// A group's progress on one aggregate.
struct AggregatePosition {
  /// The sequence of the last handled or skipped event; initially 0.
  std::int64_t sequence = 0;
  /// The latest time of an event that was handled.
  std::optional<Time> time = {};

  friend bool operator==(const AggregatePosition&, const AggregatePosition&) = default;
};

enum class Verdict : std::uint8_t {
  kDue,
  kEarly,  ///< Events before it are missing.
  kStale,  ///< This event or a later one was already handled.
};

/// True if the event has the attributes that this ordering uses.
bool is_ordered(Ordering ordering, const CloudEvent& event);
/// Returns kDue if is_ordered() is false. Two events with the same timestamp are both due.
Verdict judge(Ordering ordering, const AggregatePosition& position, const CloudEvent& event);
/// The position after the event. Precondition: it is not stale.
AggregatePosition advanced(Ordering ordering, AggregatePosition position, const CloudEvent& event);

}  // namespace skerry::events::internal
