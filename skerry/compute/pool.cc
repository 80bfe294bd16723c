// SPDX-License-Identifier: Apache-2.0
#include "skerry/compute/pool.h"

#include "skerry/async/timeout.h"
#include "skerry/base/check.h"
#include "skerry/compute/threads/pool_threads.h"
#include "skerry/telemetry/span.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry {
namespace internal {
namespace {

Task<> run_in_lane(std::shared_ptr<PoolLane> lane, PoolItem item) {
  co_await EndIfCancelled();
  telemetry::Span span = telemetry::Span::start("pool " + lane->pool->name());
  PoolCall call(*lane, item, span.recording());
  co_await call;
  if (lane->options.max_size > 1) span.set("batch.size", call.batch_size);
  if (is_cancelled()) co_await EndIfCancelled();
  if (!call.outcome) span.fail(call.outcome.error());
  co_await std::move(call.outcome);
}

Result<> call_pool_function(std::span<void* const> items, std::stop_token& stop) {
  (*static_cast<PoolFunction*>(items.front()))(stop);
  return {};
}

}  // namespace

Task<> run_in_batch(std::shared_ptr<PoolLane> lane, void* item, std::size_t weight) {
  if (weight > lane->options.max_weight) {
    co_await Error::invalid_argument("the input is too large: its weight is {}, and the limit is {}", weight,
                                     lane->options.max_weight);
  }
  co_await run_in_lane(std::move(lane), {.data = item, .weight = weight});
}

Task<> run_alone(std::shared_ptr<PoolLane> lane, PoolFunction function) {
  co_await run_in_lane(std::move(lane), {.data = &function});
}

}  // namespace internal

ComputePool::ComputePool(std::string name, ComputePoolOptions options)
    : lane_(std::make_shared<internal::PoolLane>(std::make_shared<internal::PoolThreads>(std::move(name), options),
                                                 BatchOptions{.max_size = 1}, internal::call_pool_function)) {}

std::shared_ptr<internal::PoolLane> ComputePool::add_lane(BatchOptions options,
                                                          internal::BatchFunction function) const {
  SKERRY_CHECK(options.max_size > 0 && options.max_weight > 0,
               "a batcher's max_size and max_weight must be at least 1");
  return std::make_shared<internal::PoolLane>(lane_->pool, options, std::move(function));
}

ComputePoolLoad ComputePool::load() const { return lane_->pool->load(); }

}  // namespace skerry
