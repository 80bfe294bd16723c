// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/blocking_pool.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <system_error>
#include <utility>

#include "skerry/async/context.h"
#include "skerry/async/crash_report.h"
#include "skerry/async/internal/running_task.h"
#include "skerry/async/runtime.h"
#include "skerry/base/check.h"

namespace skerry::internal {
namespace {

constexpr std::chrono::seconds kIdleThreadLife{10};

thread_local Runtime* blocking_thread_runtime = nullptr;

}  // namespace

Runtime* BlockingPool::runtime_of_thread() { return blocking_thread_runtime; }

BlockingPool::BlockingPool(Runtime& runtime, std::size_t max_threads, std::size_t max_queue)
    : runtime_(runtime), max_threads_(std::max<std::size_t>(max_threads, 1)), max_queue_(max_queue) {}

BlockingPool::~BlockingPool() {
  {
    std::lock_guard lock(mutex_);
    SKERRY_CHECK(first_ == nullptr, "blocking pool destroyed while tasks are waiting for it");
    stopping_ = true;
  }
  work_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

bool BlockingPool::submit(BlockingJob& job) {
  {
    std::lock_guard lock(mutex_);
    // Jobs that free threads are about to dequeue do not count against the limit.
    if (queued_ >= max_queue_ + (max_threads_ - busy_)) return false;
    job.previous_ = last_;
    job.next_ = nullptr;
    (last_ != nullptr ? last_->next_ : first_) = &job;
    last_ = &job;
    ++queued_;
    if (runtime_.is_simulated()) return true;
    join_ended();
    if (idle_ < queued_ && running_ < max_threads_ && !start_thread() && running_ == 0) {
      unlink(job);
      return false;
    }
  }
  work_.notify_one();
  return true;
}

// Requires the lock.
bool BlockingPool::start_thread() {
  try {
    threads_.emplace_back([this] { run_thread(); });
  } catch (const std::system_error&) {
    // The process hit its thread limit. The existing threads will run the job eventually.
    return false;
  }
  ++running_;
  return true;
}

// Requires the lock. Threads in ended_ are about to exit, so the joins never wait for a job.
void BlockingPool::join_ended() {
  for (const std::thread::id id : std::exchange(ended_, {})) {
    const auto thread = std::ranges::find(threads_, id, &std::thread::get_id);
    thread->join();
    threads_.erase(thread);
  }
}

bool BlockingPool::withdraw(BlockingJob& job) {
  std::lock_guard lock(mutex_);
  const bool linked = job.previous_ != nullptr || first_ == &job;
  if (!linked) return false;
  unlink(job);
  return true;
}

// Requires the lock.
void BlockingPool::unlink(BlockingJob& job) {
  (job.previous_ != nullptr ? job.previous_->next_ : first_) = job.next_;
  (job.next_ != nullptr ? job.next_->previous_ : last_) = job.previous_;
  job.previous_ = job.next_ = nullptr;
  --queued_;
}

std::size_t BlockingPool::queued() const {
  std::lock_guard lock(mutex_);
  return queued_;
}

bool BlockingPool::is_idle() const {
  std::lock_guard lock(mutex_);
  return queued_ == 0 && busy_ == 0;
}

// Requires the lock.
BlockingJob* BlockingPool::take(std::size_t place) {
  BlockingJob* job = first_;
  for (; place > 0 && job != nullptr; --place) job = job->next_;
  if (job != nullptr) unlink(*job);
  return job;
}

void BlockingPool::run_thread() {
  ::pthread_setname_np(::pthread_self(), "blocking");
  const SignalStack signal_stack;
  blocking_thread_runtime = &runtime_;
  std::unique_lock lock(mutex_);
  for (;;) {
    ++idle_;
    const bool woken = work_.wait_for(lock, kIdleThreadLife, [this] { return stopping_ || first_ != nullptr; });
    --idle_;
    BlockingJob* job = take();
    if (job == nullptr && (stopping_ || !woken)) break;
    if (job != nullptr) execute(*job, lock);
  }
  --running_;
  if (!stopping_) ended_.push_back(std::this_thread::get_id());
}

// Requires the lock, and releases it while the job runs.
void BlockingPool::execute(BlockingJob& job, std::unique_lock<std::mutex>& lock) {
  ++busy_;
  lock.unlock();
  Fiber* fiber = job.fiber_;
  {
    // The call inherits the waiting task's trace and baggage.
    const BorrowedValues values(fiber->values);
    blocking_call_of_thread = {
        &fiber->values, reinterpret_cast<std::uintptr_t>(__builtin_frame_address(0)), {&fiber, 1}};
    job.execute();
    blocking_call_of_thread = {};
  }
  lock.lock();
  --busy_;
  // The waiting task owns the job and may resume immediately. Once the job starts, only this thread claims it.
  if (fiber->try_claim()) fiber->wake();
}

// This thread temporarily acts as a pool thread.
void BlockingPool::run_on_this_thread(std::size_t place) {
  Runtime* outer_runtime = std::exchange(blocking_thread_runtime, &runtime_);
  Worker* outer_worker = std::exchange(current_worker, nullptr);
  std::unique_lock lock(mutex_);
  if (BlockingJob* job = take(place)) execute(*job, lock);
  current_worker = outer_worker;
  blocking_thread_runtime = outer_runtime;
}

std::coroutine_handle<> BlockingWait::suspend(PromiseBase* frame, std::coroutine_handle<> self) noexcept {
  Fiber* fiber = Fiber::current();
  if (fiber->cancelled()) return end_cancelled(frame);
  pool_ = &Runtime::current().blocking_pool();
  job_.fiber_ = fiber;
  fiber->begin_wait(this, frame);
  if (pool_->submit(job_)) return std::noop_coroutine();
  fiber->abandon_wait();
  rejected_ = true;
  return transfer_to(self);
}

Result<> BlockingWait::await_resume() {
  if (!rejected_) return {};
  return fail(
      Error::resource_exhausted("too many blocking calls are queued; raise max_blocking_queue or "
                                "max_blocking_threads, or send less work"));
}

bool BlockingWait::cancel() noexcept { return pool_->withdraw(job_) && job_.fiber_->try_claim(); }

}  // namespace skerry::internal
