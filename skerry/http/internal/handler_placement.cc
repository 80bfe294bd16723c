// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/handler_placement.h"

#include <algorithm>

#include "skerry/async/runtime.h"
#include "skerry/telemetry/internal/request_kinds.h"

namespace skerry::http::internal {

HandlerPlacement::HandlerPlacement(PlacementRules rules)
    : rules_(std::move(rules)), runtime_(Runtime::current()), kinds_(runtime_.worker_count()) {}

Task<Response> HandlerPlacement::handle(const void* kind, const Handler& handler, Request&& request,
                                        HandlerShape shape) {
  const Worker* here = Worker::current();
  // A handler may pass its request to another route, which then counts as a part of it.
  const bool is_servers = here != nullptr && &here->runtime() == &runtime_ && here->index() < kinds_.size() &&
                          request.connection != nullptr && !here->fiber()->is_timed();
  if (!is_servers) return handler(std::move(request));
  const auto [entry, is_new] = kinds_[here->index()].try_emplace(kind);
  Kind& known = entry->second;
  if (is_new) learn_from_others(kind, known.cost);
  if (!known.cost.is_long() || !can_hand_over(request) || skerry::internal::is_probe_path(request.path())) {
    here->fiber()->time_steps(&known.cost);
    return handler(std::move(request));
  }
  if (rules_.max_wait && !known.queue) known.queue.emplace(*rules_.max_wait);
  if (known.queue && known.queue->is_full()) return rules_.shed(std::move(request));
  const auto start = [this, &handler, since = steady_now()](Request&& late) {
    const WaitedFor waited{steady_now() - since};
    late.attach(waited);
    return rules_.start_late(handler, std::move(late), waited.time);
  };
  return hand_over(std::bind_front(&HandlerPlacement::take_turn, this, &known), start, std::move(request), shape,
                   &known.cost);
}

void HandlerPlacement::learn_from_others(const void* kind, skerry::internal::StepCost& own) {
  const std::lock_guard lock(mutex_);
  auto& others = all_costs_[kind];
  if (std::ranges::any_of(others, &skerry::internal::StepCost::is_long)) own.add(std::chrono::seconds(1));
  others.push_back(&own);
}

Task<> HandlerPlacement::take_turn(Kind* kind, std::function<Task<>()> make) {
  skerry::internal::ShedQueue::Place place(kind->queue ? &*kind->queue : nullptr);
  co_await runtime_.spare_workers()->run(&kind->lane, [&] {
    place.leave();
    return make();
  });
}

}  // namespace skerry::http::internal
