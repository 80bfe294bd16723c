// SPDX-License-Identifier: Apache-2.0
//
// A ComputePool runs long computations on threads of its own, so that the workers stay free for other requests. A
// Batcher gathers concurrent calls into one, for models and solvers that are faster on many inputs at once. In a
// service, get the pool from Service::pool (docs/build/existing-code.md).
//
//   ComputePool cpu("search", {.max_wait = 100ms});
//   auto embed = cpu.batcher<std::string, Vector>({.max_size = 32}, embed_all);
//   Vector wanted = co_await embed("red shoes");
//   auto hits = co_await cpu.run([&](std::stop_token stop) { return index.nearest(wanted, stop); });
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/context.h"
#include "skerry/async/task.h"
#include "skerry/compute/internal/calling.h"

namespace skerry {

struct ComputePoolOptions {
  /// 0 means one per CPU, within the cgroup's quota. Threads start on demand and stay. With 1, all calls run on the
  /// same thread, which suits code that is not thread-safe.
  unsigned threads = 0;
  /// A call that has not started within this time is rejected. 0 leaves the limit to the caller's deadline.
  std::chrono::milliseconds max_wait{0};
  /// How many calls may wait beyond those that free threads are about to take.
  std::size_t max_queue = 10'000;
};

struct BatchOptions {
  std::size_t max_size = 32;
  /// The limit for the sum of a batch's weights, such as tokens or pixels.
  std::size_t max_weight = std::numeric_limits<std::size_t>::max();
  /// How long a free thread waits for a batch to fill. A lone call on an idle pool does not wait, unless a larger batch
  /// has just ended.
  std::chrono::microseconds max_delay{2'000};
};

struct ComputePoolLoad {
  unsigned threads = 0;
  unsigned busy = 0;
  std::size_t queued = 0;
};

namespace internal {

struct PoolLane;
/// Stores the outcome of each item in it. An error fails them all.
using BatchFunction = std::function<Result<>(std::span<void* const> items, std::stop_token& stop)>;
using PoolFunction = std::function<void(std::stop_token& stop)>;

Task<> run_in_batch(std::shared_ptr<PoolLane> lane, void* item, std::size_t weight);
Task<> run_alone(std::shared_ptr<PoolLane> lane, PoolFunction function);

}  // namespace internal

/// A thread-safe handle; see ComputePool::batcher.
template <class In, class Out>
class Batcher {
 public:
  /// Returns this input's result. Fails as ComputePool::run does, and with INVALID_ARGUMENT if `weight` is above
  /// max_weight. A cancelled call leaves the queue, or waits for the end of the batch that has taken it.
  SKERRY_COPIES_ARGUMENTS Task<Out> operator()(In input, std::size_t weight = 1) const {
    return call(lane_, {std::move(input)}, weight);
  }

 private:
  friend class ComputePool;
  struct Item {
    In input;
    std::optional<Result<Out>> output = std::nullopt;
  };

  explicit Batcher(std::shared_ptr<internal::PoolLane> lane) : lane_(std::move(lane)) {}

  static Task<Out> call(std::shared_ptr<internal::PoolLane> lane, Item item, std::size_t weight) {
    co_await internal::run_in_batch(std::move(lane), &item, weight);
    co_return co_await *std::move(item.output);
  }

  template <class F>
  static Result<> run_batch(F& f, std::span<void* const> items, std::stop_token& stop) {
    std::vector<In> inputs;
    inputs.reserve(items.size());
    for (void* item : items) inputs.push_back(std::move(static_cast<Item*>(item)->input));
    auto outputs = internal::call_for_result(f, stop, std::move(inputs));
    if (!outputs) return fail(std::move(outputs));
    if (outputs->size() != items.size()) {
      return fail(Error::internal("a batch of {} inputs returned {} results; return one for each, in their order",
                                  items.size(), outputs->size())
                      .with_private_message());
    }
    for (std::size_t i = 0; i < items.size(); ++i)
      static_cast<Item*>(items[i])->output.emplace(std::move((*outputs)[i]));
    return {};
  }

  std::shared_ptr<internal::PoolLane> lane_;
};

/// A thread-safe handle: copies share the threads, which end with the last copy, batcher and call. Pools share no
/// threads with each other, or with blocking() and SQLite. Each call has the span "pool NAME", with a child for its
/// wait.
class ComputePool {
 public:
  /// `name` appears in errors, spans, metrics and the threads' names.
  explicit ComputePool(std::string name, ComputePoolOptions options = {});

  /// Calls f() or f(std::stop_token) on one of the threads, and returns its value or the error
  /// of its Result. Inside f, is_cancelled(), time_left(), logs and spans are those of the caller.
  /// Calls start in the order of arrival, but the newest go first while the oldest has used half of its time.
  ///
  /// If the caller is cancelled before f starts, f never runs. Afterwards, the task requests a stop, waits for f and
  /// ends as cancelled, because f's value may be partial. So f may refer to the caller's variables.
  ///
  /// Errors: RESOURCE_EXHAUSTED with the reason OVERLOADED if the call was rejected without running, and INTERNAL if f
  /// throws. The exception's text goes to the log, and not to a client. If you need the outcome of f even after a
  /// cancellation, wrap the call in shielded(). A std::stop_callback runs on a worker, so it must be quick.
  template <class F>
  SKERRY_COPIES_ARGUMENTS auto run(F f) const {
    using Outcome = decltype(internal::call_for_result(f, std::declval<std::stop_token&>()));
    return call<typename Outcome::value_type>(lane_, std::move(f));
  }

  /// Returns a function for one input, whose concurrent calls become one call of `f`. That takes a std::vector<In> and
  /// perhaps a std::stop_token, and may run on several threads at once. It returns a vector with an Out or a
  /// Result<Out> for each input, or a Result of such a vector. A batch is cancelled when all of its callers are. What
  /// `f` logs belongs to the trace of the batch's first caller.
  template <class In, class Out, class F>
  Batcher<In, Out> batcher(BatchOptions options, F f) const {
    auto run_batch = [shared = std::make_shared<F>(std::move(f))](std::span<void* const> items, std::stop_token& stop) {
      return Batcher<In, Out>::run_batch(*shared, items, stop);
    };
    return Batcher<In, Out>(add_lane(options, std::move(run_batch)));
  }

  ComputePoolLoad load() const;

 private:
  template <class T, class F>
  static Task<T> call(std::shared_ptr<internal::PoolLane> lane, F f) {
    std::optional<Result<T>> outcome;
    co_await internal::run_alone(std::move(lane),
                                 [&](std::stop_token& stop) { outcome.emplace(internal::call_for_result(f, stop)); });
    co_return co_await *std::move(outcome);
  }
  std::shared_ptr<internal::PoolLane> add_lane(BatchOptions options, internal::BatchFunction function) const;

  std::shared_ptr<internal::PoolLane> lane_;
};

}  // namespace skerry
