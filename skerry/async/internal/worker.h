// SPDX-License-Identifier: Apache-2.0
//
// A Worker is a thread that runs fibers, with its own reactor, timers, ready queue and inbox. Other threads pass it
// work only through the inbox.
#pragma once

#include <pthread.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>

#include "skerry/async/internal/biased_lock.h"
#include "skerry/async/internal/fiber.h"
#include "skerry/async/internal/reactor.h"
#include "skerry/async/internal/timer_wheel.h"

namespace skerry {

class Runtime;

namespace internal {
struct PanicOrigin;
class WorkerSteps;
}  // namespace internal

class Worker {
 public:
  /// Number of ready fibers to run before checking the inbox, timers and sockets again.
  static constexpr int kStepsPerTurn = 61;
  /// Socket poll interval for a worker that always has ready fibers.
  static constexpr std::chrono::microseconds kPollInterval{20};
  /// How long a worker recently woken by other threads spins on its inbox before sleeping.
  static constexpr std::chrono::microseconds kSpinTime{15};
  /// How many operations a fiber may complete without suspending before it goes to the end of the queue.
  static constexpr int kOperationBudget = 128;

  Worker(Runtime& runtime, unsigned index);
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  /// The worker of this thread, or null.
  static Worker* current() { return internal::current_worker; }

  Runtime& runtime() const { return runtime_; }
  unsigned index() const { return index_; }
  internal::Fiber* fiber() const { return fiber_; }
  internal::Reactor& reactor() { return reactor_; }
  /// Counts of fibers started and ended on this worker. Thread-safe. Read the ended count first, so that the difference
  /// never undercounts the fibers alive between the two reads.
  std::uint64_t fibers_ended() const { return fibers_ended_.load(std::memory_order_acquire); }
  std::uint64_t fibers_started() const {
    return fibers_started_here_.load(std::memory_order_acquire) + fibers_sent_.load(std::memory_order_acquire);
  }
  /// The number of live fibers on this worker. Thread-safe.
  std::size_t live_fibers() const {
    const std::uint64_t ended = fibers_ended();
    return fibers_started() - ended;
  }

  /// Appends the item to the ready queue. Call on this worker.
  void make_ready(internal::WorkItem& item) { ready_.push(item); }
  /// On this worker: the item runs at the end of this turn, after the ready fibers and before the next wait. For writes
  /// that are coalesced. An item that is already scheduled must not be scheduled again.
  void at_end_of_turn(internal::WorkItem& item);
  /// Schedules the item on this worker, waking the worker if needed. Thread-safe.
  void post(internal::WorkItem& item) {
    if (current() == this) return make_ready(item);
    send(item);
  }
  /// Starts the fiber on this worker. Thread-safe.
  void start(internal::Fiber& fiber) {
    auto& first_step = static_cast<internal::StepItem&>(fiber);
    if (current() == this) {
      add_one(fibers_started_here_);
      make_ready(first_step);
    } else {
      fibers_sent_.fetch_add(1, std::memory_order_acq_rel);
      send(first_step);
    }
  }

  /// Call on this worker.
  void schedule(internal::TimerNode& timer, std::chrono::steady_clock::time_point when);
  void cancel(internal::TimerNode& timer) { timers_.cancel(timer); }

  /// Start time of the current turn; avoids reading the clock. Call on this worker.
  std::chrono::steady_clock::time_point turn_time() const { return turn_time_; }
  /// True if a timer or a watched descriptor may still wake a task. Call on this worker.
  bool expects_events() const { return timers_.size() > 0 || reactor_.watched() > 0; }
  /// The number of fiber steps started here, and whether the worker is asleep. Thread-safe; for the watchdog.
  std::uint64_t steps() const { return steps_.load(std::memory_order_relaxed); }
  bool is_sleeping() const { return sleeping_.load(std::memory_order_relaxed); }
  /// How long the worker has not been waiting for work. Thread-safe.
  std::chrono::nanoseconds busy_time() const;
  /// Call on this worker.
  bool has_ready_work() const { return !ready_.empty() || inbox_.load(std::memory_order_relaxed) != nullptr; }
  /// The worker's thread. Call from any thread while the worker is running.
  pthread_t thread() const { return thread_.load(std::memory_order_acquire); }
  /// Origin of this worker's last panic, or null. Access on this worker. See diagnostics/panic_origin.h.
  std::shared_ptr<const internal::PanicOrigin> panic_origin;

  /// One operation completed without suspending. False when the budget of the running fiber is spent: it should yield.
  bool spend_budget() { return --budget_ > 0; }

  /// Runs fibers until stop(), then cancels the live ones and continues until no worker has any left.
  void run();
  /// Clears an earlier stop(). Call before run().
  void prepare() { stopping_.store(false, std::memory_order_relaxed); }
  /// Thread-safe.
  void stop();
  /// Interrupts a wait for events. Thread-safe.
  void interrupt() { reactor_.interrupt(); }
  /// On this worker: calls `visit` for each live fiber.
  template <class F>
  void for_each_fiber(F visit) const {
    for (internal::Fiber* fiber = live_; fiber != nullptr; fiber = fiber->live_next_) visit(*fiber);
  }

  /// The head of the list of live fibers.
  const internal::Fiber* first_live() const { return live_; }

 private:
  friend struct internal::TaskLayout;
  friend class internal::Fiber;
  friend class internal::WorkerSteps;
  struct Queue {
    internal::WorkItem* head = nullptr;
    internal::WorkItem* tail = nullptr;
    void push(internal::WorkItem& item) {
      item.next = nullptr;
      (tail != nullptr ? tail->next : head) = &item;
      tail = &item;
    }
    internal::WorkItem* pop() {
      internal::WorkItem* item = head;
      head = item->next;
      if (head == nullptr) tail = nullptr;
      return item;
    }
    bool empty() const { return head == nullptr; }
  };
  // For counters that only this worker writes, which need no read-modify-write.
  static void add_one(std::atomic<std::uint64_t>& counter) {
    counter.store(counter.load(std::memory_order_relaxed) + 1, std::memory_order_release);
  }
  void count_step() { add_one(steps_); }
  // Posts an item from another thread.
  void send(internal::WorkItem& item);
  void drain_inbox();
  void begin_turn();
  void begin_stop();
  bool may_end();
  void run_ready();
  void run_end_of_turn();
  void wait_for_work();
  bool spin();
  std::uint64_t tick_of(std::chrono::steady_clock::time_point when) const;
  void add_live(internal::Fiber& fiber);
  void remove_live(internal::Fiber& fiber);

  Runtime& runtime_;
  const unsigned index_;
  const std::chrono::steady_clock::time_point started_;
  internal::Reactor reactor_;
  internal::TimerWheel timers_;
  Queue ready_;
  Queue end_of_turn_;
  internal::Fiber* fiber_ = nullptr;
  int budget_ = kOperationBudget;
  std::atomic<std::uint64_t> steps_{0};
  std::chrono::steady_clock::time_point turn_time_;
  std::chrono::steady_clock::time_point polled_;
  // The start of a step that is timed.
  std::chrono::steady_clock::time_point step_time_;
  // Nanoseconds. While the worker waits, its busy time; otherwise that minus the clock, which is negative.
  std::atomic<std::int64_t> busy_{0};
  // Consecutive failed spins allowed before the worker sleeps without spinning.
  int spins_ = 0;
  internal::Fiber* live_ = nullptr;
  // The id of the last fiber that began here; the worker's index is in the upper 16 bits.
  std::uint64_t last_fiber_;
  // Live fibers have been cancelled, and new ones are cancelled on start.
  bool stop_begun_ = false;
  std::atomic<std::uint64_t> fibers_ended_{0};
  std::atomic<std::uint64_t> fibers_started_here_{0};
  std::atomic<bool> stopping_{false};
  std::atomic<pthread_t> thread_{};
  // Written by other threads.
  alignas(64) std::atomic<internal::WorkItem*> inbox_{nullptr};
  std::atomic<bool> sleeping_{false};
  std::atomic<std::uint64_t> fibers_sent_{0};
};

}  // namespace skerry
