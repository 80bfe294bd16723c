// SPDX-License-Identifier: Apache-2.0
//
// The threads and queues of a ComputePool. Each batcher has a lane, and so has run(), with batches of one. A batch is
// formed only when a thread is free to run it, so it is as full as it can be and holds no cancelled call.
#pragma once

#include <chrono>
#include <condition_variable>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "skerry/compute/pool.h"
#include "skerry/compute/threads/pool_call.h"

namespace skerry::internal {

class PoolThreads;

struct PoolLane {
  const std::shared_ptr<PoolThreads> pool;
  const BatchOptions options;
  const BatchFunction function;

  // The pool's mutex guards the rest.
  std::list<PoolCall*> calls = {};
  std::size_t weight = 0;
  /// When the last batch ended, and how many callers it and the queue then had. They are likely to call again at once.
  std::chrono::steady_clock::time_point ended_at = {};
  std::size_t expected_calls = 0;
};

struct RunningBatch {
  std::vector<PoolCall*> calls;
  std::stop_source stop;
};

/// Thread-safe.
class PoolThreads : public std::enable_shared_from_this<PoolThreads> {
 public:
  PoolThreads(std::string name, ComputePoolOptions options);
  ~PoolThreads();
  PoolThreads(const PoolThreads&) = delete;
  PoolThreads& operator=(const PoolThreads&) = delete;

  const std::string& name() const { return name_; }
  const ComputePoolOptions& options() const { return options_; }
  ComputePoolLoad load() const;

  /// Returns false if the call has been rejected. Otherwise its task will be woken, unless it withdraws.
  bool submit(PoolCall& call);
  /// Returns true if the call was still queued. Otherwise asks its batch to stop if nobody else waits for that.
  bool withdraw(PoolCall& call);
  /// Rejects the call if it is still queued.
  void expire(PoolCall& call);
  /// Tasks are woken under the mutex. Once this returns, no thread touches the caller's worker, which may then end.
  void wait_for_waker() const { const std::lock_guard lock(mutex_); }

 private:
  using TimePoint = std::chrono::steady_clock::time_point;

  void run_thread();
  static Task<> stand_in_for_thread(std::shared_ptr<PoolThreads> self);
  Result<> execute(const RunningBatch& batch) const;

  // These require the lock.
  Result<> ensure_thread();
  /// Runs the oldest batch that is due. If calls are queued but none is due, returns when one will be.
  std::optional<TimePoint> run_next(std::unique_lock<std::mutex>& lock);
  TimePoint due_time(const PoolLane& lane) const;
  void fill(RunningBatch& batch, PoolLane& lane);
  void dequeue(PoolCall& call);
  void reject(PoolCall& call, const char* limit) const;

  const std::string name_;
  ComputePoolOptions options_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<PoolLane*> lanes_;  // those with calls
  std::size_t queued_ = 0;
  unsigned busy_ = 0;
  bool is_stopping_ = false;
  bool has_warned_of_threads_ = false;
  std::vector<std::thread> threads_;  // tidy: allow(thread) they are the pool
};

}  // namespace skerry::internal
