// SPDX-License-Identifier: Apache-2.0
#include "skerry/compute/threads/pool_threads.h"

#include <pthread.h>

#include <algorithm>
#include <ranges>
#include <system_error>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/crash_report.h"
#include "skerry/async/go.h"
#include "skerry/async/internal/processors.h"
#include "skerry/async/internal/running_task.h"
#include "skerry/async/sleep.h"
#include "skerry/base/defer.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/span.h"

namespace skerry::internal {
namespace {

constexpr std::size_t kMaxThreadNameBytes = 15;

void wake_caller(const PoolCall& call) {
  if (call.fiber->try_claim()) call.fiber->wake();
}

// When the call has spent half of the time that it may wait.
Deadline half_time_of(const PoolCall& call) {
  Deadline end = call.fiber->deadline();
  const std::chrono::milliseconds max_wait = call.lane.pool->options().max_wait;
  if (max_wait.count() > 0) end = std::min(end, call.queued_at + max_wait);
  return end == kNoDeadline ? end : call.queued_at + (end - call.queued_at) / 2;
}

bool is_behind(const PoolLane& lane, std::chrono::steady_clock::time_point now) {
  return now > half_time_of(*lane.calls.front());
}

}  // namespace

PoolThreads::PoolThreads(std::string name, ComputePoolOptions options) : name_(std::move(name)), options_(options) {
  if (options_.threads > 0) return;
  const Worker* worker = Worker::current();
  options_.threads = worker != nullptr && worker->runtime().is_simulated() ? 1 : usable_processors();
}

PoolThreads::~PoolThreads() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  for (auto& thread : threads_) thread.join();
}

ComputePoolLoad PoolThreads::load() const {
  const std::lock_guard lock(mutex_);
  return {.threads = options_.threads, .busy = busy_, .queued = queued_};
}

bool PoolThreads::submit(PoolCall& call) {
  {
    const std::lock_guard lock(mutex_);
    if (const unsigned free = options_.threads - busy_; queued_ >= free && queued_ - free >= options_.max_queue) {
      reject(call, "max_queue");
      return false;
    }
    call.outcome = ensure_thread();
    if (!call.outcome) return false;
    PoolLane& lane = call.lane;
    if (lane.calls.empty()) lanes_.push_back(&lane);
    if (lane.calls.size() >= lane.options.max_size || lane.weight >= lane.options.max_weight)
      call.shed_place.emplace(DatabaseQueue::join());
    call.position = lane.calls.insert(lane.calls.end(), &call);
    lane.weight += call.item.weight;
    ++queued_;
  }
  changed_.notify_one();
  return true;
}

Result<> PoolThreads::ensure_thread() {
  if (Runtime::current().is_simulated()) {
    go_named("compute pool", &PoolThreads::stand_in_for_thread, shared_from_this());
  } else if (threads_.size() < options_.threads && threads_.size() <= busy_ + queued_) {
    try {
      threads_.emplace_back([this] { run_thread(); });
    } catch (const std::system_error&) {
      if (threads_.empty())
        return fail(error_of_library("raise the process's limit of threads; none could start for pool " + name_));
      if (!std::exchange(has_warned_of_threads_, true))
        log::warning("a pool cannot start all its threads; raise the process's limit",
                     {{"pool", name_}, {"threads", threads_.size()}});
    }
  }
  return {};
}

bool PoolThreads::withdraw(PoolCall& call) {
  std::unique_lock lock(mutex_);
  if (call.position) {
    dequeue(call);
    return true;
  }
  call.is_abandoned = true;
  if (call.batch == nullptr || !std::ranges::all_of(call.batch->calls, &PoolCall::is_abandoned)) return false;
  std::stop_source stop = call.batch->stop;
  lock.unlock();  // the request runs the function's stop callbacks
  stop.request_stop();
  return false;
}

void PoolThreads::expire(PoolCall& call) {
  const std::lock_guard lock(mutex_);
  if (!call.position) return;
  dequeue(call);
  reject(call, "max_wait");
  wake_caller(call);
}

void PoolThreads::dequeue(PoolCall& call) {
  PoolLane& lane = call.lane;
  lane.calls.erase(*std::exchange(call.position, std::nullopt));
  lane.weight -= call.item.weight;
  if (lane.calls.empty()) std::erase(lanes_, &lane);
  --queued_;
  call.waited = steady_now() - call.queued_at;
  call.shed_place.reset();
}

void PoolThreads::reject(PoolCall& call, const char* limit) const {
  call.rejected_by = limit;
  call.outcome = fail(Error::resource_exhausted("the pool {} is overloaded ({}); retry later", name_, limit)
                          .with_detail("reason", "OVERLOADED")
                          .as_server_fault());
}

void PoolThreads::run_thread() {
  ::pthread_setname_np(::pthread_self(), name_.substr(0, kMaxThreadNameBytes).c_str());
  const SignalStack signal_stack;
  std::unique_lock lock(mutex_);
  while (!is_stopping_) {
    if (queued_ == 0) {
      changed_.wait(lock);
    } else if (const std::optional<TimePoint> due = run_next(lock)) {
      changed_.wait_until(lock, *due);
    }
  }
}

// A simulation has no threads, and orders blocking calls by its seed. Each call starts one of these tasks.
Task<> PoolThreads::stand_in_for_thread(std::shared_ptr<PoolThreads> self) {
  const auto step = [&self] {
    std::unique_lock lock(self->mutex_);
    return self->run_next(lock);
  };
  while (const std::optional<TimePoint> due = co_await blocking(step)) co_await sleep_until(*due);
}

PoolThreads::TimePoint PoolThreads::due_time(const PoolLane& lane) const {
  const TimePoint oldest = lane.calls.front()->queued_at;
  if (lane.calls.size() >= lane.options.max_size || lane.weight >= lane.options.max_weight) return oldest;
  if (busy_ == 0 && lane.calls.size() >= lane.expected_calls) return oldest;
  TimePoint due = (busy_ > 0 ? oldest : lane.ended_at) + lane.options.max_delay;
  // No call spends more than half of its time beside a free thread.
  for (const PoolCall* call : lane.calls) due = std::min(due, half_time_of(*call));
  return std::max(due, oldest);
}

std::optional<PoolThreads::TimePoint> PoolThreads::run_next(std::unique_lock<std::mutex>& lock) {
  if (lanes_.empty()) return std::nullopt;
  const TimePoint start = steady_now();
  // A lane that is behind keeps its oldest calls, so their age would starve the other lanes.
  const auto waiting_since = [&](const PoolLane* one) {
    return is_behind(*one, start) ? std::max(due_time(*one), one->ended_at) : due_time(*one);
  };
  PoolLane& lane = *std::ranges::min(lanes_, {}, waiting_since);
  if (const TimePoint due = due_time(lane); due > start) return due;
  RunningBatch batch;
  fill(batch, lane);
  if (batch.calls.empty()) return std::nullopt;
  for (PoolCall* next : lane.calls | std::views::take(batch.calls.size())) next->shed_place.reset();
  ++busy_;
  if (queued_ > 0) changed_.notify_one();
  lock.unlock();
  const Result<> outcome = execute(batch);
  lock.lock();
  --busy_;
  lane.ended_at = steady_now();
  lane.expected_calls = batch.calls.size() + lane.calls.size();
  batch.calls.front()->batch_duration = lane.ended_at - start;
  for (PoolCall* call : batch.calls) {
    call->batch = nullptr;
    call->batch_size = batch.calls.size();
    call->outcome = outcome;
    wake_caller(*call);
  }
  return std::nullopt;
}

// Under overload, the head of a queue is always about to miss its deadline, so serving it in order would serve nobody.
// Adaptive LIFO needs no guess at how long a call takes, and loses none of a burst that fits.
void PoolThreads::fill(RunningBatch& batch, PoolLane& lane) {
  const bool takes_newest = is_behind(lane, steady_now());
  for (std::size_t weight_left = lane.options.max_weight; !lane.calls.empty();) {
    PoolCall& call = *(takes_newest ? lane.calls.back() : lane.calls.front());
    if (batch.calls.size() == lane.options.max_size || call.item.weight > weight_left) return;
    dequeue(call);
    if (call.fiber->sees_cancellation()) {
      wake_caller(call);
      continue;
    }
    weight_left -= call.item.weight;
    call.batch = &batch;
    batch.calls.push_back(&call);
  }
}

// Logs, spans and profile samples of a batch belong to its first caller.
Result<> PoolThreads::execute(const RunningBatch& batch) const {
  std::vector<void*> items;
  std::vector<Fiber*> callers;
  for (const PoolCall* call : batch.calls) {
    items.push_back(call->item.data);
    callers.push_back(call->fiber);
    if (!call->is_traced) continue;
    const BorrowedValues values(call->fiber->values);
    telemetry::Span::start("wait for pool " + name_, {.start = call->queued_at}).end();
  }
  const BorrowedValues values(callers.front()->values);
  const Defer restore([outer = blocking_call_of_thread] { blocking_call_of_thread = outer; });
  blocking_call_of_thread = {&callers.front()->values, reinterpret_cast<std::uintptr_t>(__builtin_frame_address(0)),
                             callers};
  std::stop_token stop = batch.stop.get_token();
  try {
    return batch.calls.front()->lane.function(items, stop);
  } catch (...) {
    return fail(error_of_library("exception in pool " + name_));
  }
}

}  // namespace skerry::internal
