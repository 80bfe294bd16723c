// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/refused_calls.h"

#include <algorithm>
#include <map>
#include <mutex>

namespace skerry::http::internal {
namespace {

/// Shared by the workers, because a child may run on another one.
struct RefusalWatchers {
  std::mutex mutex;
  std::multimap<const skerry::internal::Fiber*, RefusedCalls*> by_task;
};

RefusalWatchers& refusal_watchers() {
  static RefusalWatchers watchers;
  return watchers;
}

}  // namespace

RefusedCalls::RefusedCalls() {
  const std::lock_guard lock(refusal_watchers().mutex);
  refusal_watchers().by_task.emplace(fiber_, this);
}

RefusedCalls::~RefusedCalls() {
  const std::lock_guard lock(refusal_watchers().mutex);
  const auto [first, last] = refusal_watchers().by_task.equal_range(fiber_);
  refusal_watchers().by_task.erase(std::find_if(first, last, [this](const auto& one) { return one.second == this; }));
}

void RefusedCalls::note(int status) {
  if (status != 401 && status != 403) return;
  const std::lock_guard lock(refusal_watchers().mutex);
  const skerry::internal::Fiber* task = skerry::internal::Fiber::current();
  while (task != nullptr) {
    for (auto [one, last] = refusal_watchers().by_task.equal_range(task); one != last; ++one) one->second->any_ = true;
    task = task->scope() != nullptr ? &task->scope()->fiber() : nullptr;
  }
}

}  // namespace skerry::http::internal
