// SPDX-License-Identifier: Apache-2.0
//
// HandlerPlacement times the handlers of a service, and hands those that hold their worker for long to the runtime's
// spare workers (docs/adr/0038-long-handlers-move-to-spare-workers.md).
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <vector>

#include "skerry/async/internal/spare_workers.h"
#include "skerry/async/internal/step_cost.h"
#include "skerry/http/internal/hand_over.h"
#include "skerry/resilience/internal/shed_queue.h"

namespace skerry::http::internal {

struct PlacementRules {
  /// If set, `shed` answers the requests that would wait longer.
  std::optional<std::chrono::milliseconds> max_wait = std::nullopt;
  Handler shed = nullptr;
  /// Calls the handler of a request that has waited for that long.
  std::function<Task<Response>(const Handler&, Request&&, std::chrono::nanoseconds)> start_late = nullptr;
};

/// Thread-safe. Create it in a runtime with spare workers; it must outlive their tasks.
class HandlerPlacement {
 public:
  explicit HandlerPlacement(PlacementRules rules);

  /// `kind` stands for the route or method. The handler must outlive the task.
  SKERRY_COPIES_ARGUMENTS Task<Response> handle(const void* kind, const Handler& handler, Request&& request,
                                                HandlerShape shape = HandlerShape::kAny);

 private:
  struct alignas(64) Kind {
    skerry::internal::StepCost cost;
    skerry::internal::SpareWorkers::Lane lane;
    std::optional<skerry::internal::ShedQueue> queue;
  };

  void learn_from_others(const void* kind, skerry::internal::StepCost& own);
  Task<> take_turn(Kind* kind, std::function<Task<>()> make);

  const PlacementRules rules_;
  Runtime& runtime_;
  /// After its first request of a kind, each worker learns for itself, so that quick requests share no memory.
  std::vector<std::unordered_map<const void*, Kind>> kinds_;
  std::mutex mutex_;
  std::unordered_map<const void*, std::vector<const skerry::internal::StepCost*>> all_costs_;
};

}  // namespace skerry::http::internal
