// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/retry_gate.h"

#include <algorithm>
#include <utility>

#include "skerry/events/dead_letters/letter_format.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {

RetryGate::RetryGate(GroupHandler& handler, std::chrono::milliseconds max_in_place_delay)
    : handler_(handler), max_in_place_delay_(max_in_place_delay) {
  for (const auto& [topic, subscription] : handler.parts().topics)
    uses_queue_[topic] = subscription.options.retry_queue;
}

Task<> RetryGate::adopt_leftovers() {
  if (handler_.parts().store == nullptr) co_return;
  for (auto& [topic, is_used] : uses_queue_) {
    if (is_used) continue;
    const Result<bool> left = co_await queue().has_events(topic).result();
    is_used = left.value_or(true);
  }
}

Task<Outcome> RetryGate::handle(Delivery delivery) {
  if (uses_queue(delivery.record.topic)) {
    const std::optional<Redrive> redrive = redrive_of(delivery.record).value_or(std::nullopt);
    if (!redrive || redrive->action == Redrive::Action::kHandle) return handle_in_turn(std::move(delivery));
  }
  return handler_.handle(std::move(delivery));
}

Task<Outcome> RetryGate::handle_in_turn(Delivery delivery) {
  if (!delivery.admitted) {
    const Result<bool> admitted = co_await admit(delivery).result();
    if (!admitted) co_return handler_.postpone(std::move(delivery), admitted.error());
    if (!*admitted) co_return Outcome{.delivery = std::move(delivery), .pause = {}, .released = {}};
    delivery.admitted = true;
  }
  const std::uint32_t obstacles = delivery.obstacles;
  Outcome outcome = co_await handler_.handle(std::move(delivery));
  // An outage of the database or of Kafka affects all keys, so there is nothing to step aside for.
  if (outcome.delivery.obstacles > obstacles) co_return outcome;
  const Result<> settled = co_await settle(outcome).result();
  if (!settled) {
    // The event is retried in place, or stays due for the next sweep.
    log::warning("cannot update the retry queue", {{"position", position_of(outcome.delivery.record).to_string()},
                                                   {"group", handler_.parts().group},
                                                   {"error", settled.error().to_string()}});
  }
  co_return outcome;
}

Task<bool> RetryGate::admit(Delivery& delivery) {
  if (delivery.queued) co_return co_await queue().resume(delivery);
  // The holds keep the order of a held event, and the events in the queue came after it.
  if (delivery.parked && is_held_copy(delivery.record)) co_return true;
  if (!co_await queue().has_lane(delivery.record)) co_return true;
  // A parked event stays parked. The gap before it is not real while the missing event may be in the queue.
  if (delivery.parked && delivery.gap_given_up) co_return false;
  if (delivery.parked) co_return co_await queue().goes_first(delivery);
  const bool joined = co_await queue().join(delivery);
  if (joined) co_return false;
  if (!delivery.via || delivery.via->partition == delivery.record.partition) co_return true;
  // The key has moved, and the owner of its former partition may be running one of the queued events.
  co_await queue().postpone(delivery, {});
  co_return false;
}

Task<> RetryGate::settle(Outcome& outcome) {
  Delivery& delivery = outcome.delivery;
  if (!outcome.pause) {
    if (delivery.queued) outcome.next_queued = co_await queue().remove(delivery.record);
    co_return;
  }
  delivery.delayed += *outcome.pause;
  if (!delivery.queued && delivery.delayed < max_in_place_delay_) co_return;
  const RetryPolicy& retry = handler_.parts().topics.at(delivery.record.topic).options.retry;
  const auto delay = std::min<std::chrono::nanoseconds>(*outcome.pause, longest_queued_delay(retry.max));
  co_await queue().postpone(delivery, delay);
  outcome.pause.reset();
}

}  // namespace skerry::events::internal
