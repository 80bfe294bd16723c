// SPDX-License-Identifier: Apache-2.0
//
// RetryGate stands in front of a GroupHandler and implements SubscribeOptions::retry_queue. It moves an event that
// keeps failing to the RetryQueue, and diverts the later events of its key there. To the dispatcher such a delivery is
// done, so its offset is committed. A queued event is removed after it is handled; if the process dies in between, the
// inbox drops it as a duplicate. May run on any worker.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <string>

#include "skerry/events/subscriber/group_handler.h"

namespace skerry::events::internal {

/// How long the retry delays of an event may add up to before it moves to the queue.
inline constexpr std::chrono::milliseconds kMaxInPlaceDelay{1'000};

class RetryGate {
 public:
  /// The handler must outlive the gate.
  RetryGate(GroupHandler& handler, std::chrono::milliseconds max_in_place_delay);

  /// Whether the subscription asks for the queue, or adopt_leftovers() has found events of it there.
  bool uses_queue(const std::string& topic) const { return uses_queue_.at(topic); }
  /// Call before handling the records of new partitions, whose last owner may have used the queue.
  Task<> adopt_leftovers();

  /// Like GroupHandler::handle.
  Task<Outcome> handle(Delivery delivery);

 private:
  Task<Outcome> handle_in_turn(Delivery delivery);
  /// Returns false if the event has to wait, or a sweep has found it twice.
  Task<bool> admit(Delivery& delivery);
  Task<> settle(Outcome& outcome);
  const RetryQueue& queue() const { return handler_.parts().store->retries; }

  GroupHandler& handler_;
  const std::chrono::milliseconds max_in_place_delay_;
  std::map<std::string, std::atomic<bool>> uses_queue_;  // by topic
};

}  // namespace skerry::events::internal
