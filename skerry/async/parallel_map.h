// SPDX-License-Identifier: Apache-2.0
//
// parallel_map: a task for each item, on all workers, never more than `limit` at once.
//
//   std::vector<User> users = co_await parallel_map(ids, 8, [](Id id) -> Task<User> { return load(id); });
//
// The values come in the order of the items, whatever ended first. The first failure (error or panic) cancels what
// runs, starts nothing more and is the failure here, after all have ended. So does the caller's cancellation.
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

/// The item that the function gets: moved out of a container, which parallel_map owns, and as it is from a view.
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

/// Runs f for one index after another until all are taken. One of up to `limit` that share `next`.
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
  if (limit == 0) panic("parallel_map with a limit of 0");
  std::atomic<std::size_t> next = 0;
  co_await with_scope([&](Scope& scope) -> Task<> {
    Runtime& runtime = Runtime::current();
    const std::size_t here = Worker::current()->index();
    for (std::size_t lane = 0; lane < std::min(limit, size); ++lane) {
      scope.go_on(runtime.worker((here + lane) % runtime.worker_count()),
                  [&]() -> Task<> { return run_lane(next, size, run_one); });
    }
    co_return;
  });
}

/// What f gives for an item of the range; says what is wrong where it gives no task.
template <class Range, class F>
struct MapTask {
  static_assert(std::ranges::random_access_range<Range> && std::ranges::sized_range<Range>,
                "parallel_map: the range must have a size and items by index, as a vector has");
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

/// See the head of this file. Owns the range and f until it ends; what a view refers to must outlive it. f is called on
/// every worker, at the same time. A limit of 0 panics. Where f gives Task<>, so does parallel_map.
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
