// SPDX-License-Identifier: Apache-2.0
//
// parallel_map runs a task for each item, spread over all workers, with at most `limit` running at once.
//
//   std::vector<User> users = co_await parallel_map(ids, 8, [](Id id) -> Task<User> { return load(std::move(id)); });
//
// Results are in the order of the items, whichever finishes first. The first error or panic cancels the running tasks,
// prevents new ones from starting, and is propagated once all have ended. The caller's cancellation has the same
// effect.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <optional>
#include <ranges>
#include <type_traits>
#include <utility>
#include <vector>

#include "skerry/async/context.h"
#include "skerry/async/panic.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"

namespace skerry {

namespace internal {

/// The function's argument: moved out of a container, which parallel_map owns, or passed unchanged from a view.
template <class Range>
decltype(auto) item_at(std::ranges::iterator_t<Range> first, std::size_t index) {
  const auto item = first + static_cast<std::ranges::range_difference_t<Range>>(index);
  if constexpr (std::ranges::view<Range>) {
    return *item;
  } else {
    return std::ranges::iter_move(item);
  }
}

template <class T>
Task<> store_value(std::optional<T>& slot, Task<T> task) {
  slot.emplace(co_await std::move(task));
}

/// Processes indexes until none is left. Up to `limit` lanes share `next`.
template <class F>
Task<> run_lane(std::atomic<std::size_t>& next, std::size_t size, F& run_one) {
  for (std::size_t i = next++; i < size && !is_cancelled(); i = next++) {
    co_await run_one(i);
    if (!Worker::current()->spend_budget()) co_await yield();
  }
}

/// Runs run_one(i) for each i < size, at most `limit` at once, spread over the workers.
template <class F>
Task<> run_bounded(std::size_t size, std::size_t limit, F& run_one) {
  if (limit == 0) panic("parallel_map: the limit must be at least 1");
  std::atomic<std::size_t> next = 0;
  co_await with_scope([&](Scope& scope) -> Task<> {
    Runtime& runtime = Runtime::current();
    const std::size_t here = Worker::current()->index();
    // A task on a spare worker stays among those.
    const std::size_t first = here < runtime.worker_count() ? 0 : runtime.worker_count();
    for (std::size_t lane = 0; lane < std::min(limit, size); ++lane) {
      scope.go_on(runtime.worker(first + (here + lane) % runtime.worker_count()),
                  [&]() -> Task<> { return run_lane(next, size, run_one); });
    }
    co_return;
  });
}

/// The task type that f returns for an item, with readable errors for an unsuitable f or range.
template <class Range, class F>
struct MapTask {
  static_assert(std::ranges::random_access_range<Range> && std::ranges::sized_range<Range>,
                "parallel_map: the range must be sized and random-access, like std::vector");
  using Item = decltype(item_at<Range>(std::declval<std::ranges::iterator_t<Range>>(), 0));
  static_assert(std::is_invocable_v<const F&, Item>,
                "parallel_map: the function must take an item by value, and not be `mutable`: it runs on all workers");
  using Type = std::invoke_result_t<const F&, Item>;
  static_assert(kIsTask<Type>, "parallel_map: the function must return a Task");
  using Value = typename Type::value_type;
  using Values = std::conditional_t<std::is_void_v<Value>, void, std::vector<std::optional<Stored<Value>>>>;
  using Gathered = std::conditional_t<std::is_void_v<Value>, void, std::vector<Stored<Value>>>;
};

}  // namespace internal

/// Returns the values of f for all items, or Task<> if f returns Task<>. The task owns the range and f; the elements
/// behind a view must outlive it. f is called concurrently on all workers. Panics if `limit` is 0.
template <class Range, class F>
auto parallel_map(Range range, std::size_t limit, F f) -> Task<typename internal::MapTask<Range, F>::Gathered> {
  using Map = internal::MapTask<Range, F>;
  const auto first = std::ranges::begin(range);
  const std::size_t size = std::ranges::size(range);
  const F& function = f;
  if constexpr (std::is_void_v<typename Map::Value>) {
    auto run_one = [&](std::size_t i) { return function(internal::item_at<Range>(first, i)); };
    co_await internal::run_bounded(size, limit, run_one);
  } else {
    typename Map::Values values(size);
    auto run_one = [&](std::size_t i) {
      return internal::store_value(values[i], function(internal::item_at<Range>(first, i)));
    };
    co_await internal::run_bounded(size, limit, run_one);
    typename Map::Gathered gathered;
    gathered.reserve(size);
    for (auto& value : values) gathered.push_back(std::move(*value));
    co_return gathered;
  }
}

}  // namespace skerry
