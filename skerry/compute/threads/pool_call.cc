// SPDX-License-Identifier: Apache-2.0
#include "skerry/compute/threads/pool_call.h"

#include "skerry/async/internal/worker.h"
#include "skerry/compute/threads/pool_threads.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::internal {
namespace {

void count_call(const PoolCall& call) {
  static const telemetry::Buckets kSeconds = telemetry::exponential_buckets(0.0001, 3, 13);
  static const telemetry::Buckets kSizes = telemetry::exponential_buckets(1, 2, 11);
  telemetry::Metrics& metrics = telemetry::current().metrics();
  const std::string& pool = call.lane.pool->name();
  metrics.histogram("skerry_pool_wait_seconds", "Time that calls spent in a pool's queue", {{"pool", pool}}, kSeconds)
      .observe(call.waited);
  if (call.rejected_by != nullptr) {
    metrics
        .counter("skerry_pool_rejected_total", "Calls that a pool rejected",
                 {{"pool", pool}, {"limit", call.rejected_by}})
        .increment();
  }
  if (!call.batch_duration) return;
  metrics.histogram("skerry_pool_run_seconds", "Time that a call or a batch held a thread", {{"pool", pool}}, kSeconds)
      .observe(*call.batch_duration);
  if (call.lane.options.max_size == 1) return;
  metrics.histogram("skerry_pool_batch_size", "Inputs per batch", {{"pool", pool}}, kSizes)
      .observe(static_cast<double>(call.batch_size));
}

}  // namespace

PoolCall::PoolCall(PoolLane& in, PoolItem what, bool traced)
    : Wait("compute pool"), lane(in), item(what), is_traced(traced) {}

PoolCall::~PoolCall() {
  fiber->home()->cancel(*this);
  lane.pool->wait_for_waker();
  count_call(*this);
}

// A timer stays scheduled throughout, which tells the runtime that this wait is no deadlock.
bool PoolCall::suspend(PromiseBase* frame) noexcept {
  fiber->begin_wait(this, frame);
  if (!lane.pool->submit(*this)) {
    fiber->abandon_wait();
    return false;
  }
  expired = [](TimerNode* timer) {
    auto& call = static_cast<PoolCall&>(*timer);
    call.fiber->home()->schedule(call, kNoDeadline);
    call.lane.pool->expire(call);
  };
  const std::chrono::milliseconds max_wait = lane.pool->options().max_wait;
  fiber->home()->schedule(*this, max_wait.count() > 0 ? deadline_after(max_wait) : kNoDeadline);
  return true;
}

bool PoolCall::cancel() noexcept { return lane.pool->withdraw(*this) && fiber->try_claim(); }

}  // namespace skerry::internal
