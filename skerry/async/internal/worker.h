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
  /// How many ready fibers run before the worker looks at its inbox, its timers and its sockets again.
  static constexpr int kStepsPerTurn = 61;
  /// A worker that always has ready fibers looks at its sockets this often.
  static constexpr std::chrono::microseconds kPollInterval{20};
  /// How long a worker that others have just been waking looks at its inbox before it sleeps.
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
  /// How many fibers were started here, and how many of them have ended. Any thread. Read the ended ones first: then
  /// the difference is never less than what lived between the two reads.
  std::uint64_t fibers_ended() const { return fibers_ended_.load(std::memory_order_acquire); }
  std::uint64_t fibers_started() const {
    return fibers_started_here_.load(std::memory_order_acquire) + fibers_sent_.load(std::memory_order_acquire);
  }
  /// The number of fibers that live on this worker. Any thread.
  std::size_t live_fibers() const {
    const std::uint64_t ended = fibers_ended();
    return fibers_started() - ended;
  }

  /// On this worker: the item runs in turn, after what is ready now.
  void make_ready(internal::WorkItem& item) { ready_.push(item); }
  /// On this worker: the item runs at the end of this turn, after the ready fibers and before the next wait. For writes
  /// that are coalesced. An item that is already scheduled must not be scheduled again.
  void at_end_of_turn(internal::WorkItem& item);
  /// Any thread: the item runs on this worker. Wakes the worker if it sleeps.
  void post(internal::WorkItem& item) {
    if (current() == this) return make_ready(item);
    send(item);
  }
  /// Any thread: starts the fiber here.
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

  /// On this worker.
  void schedule(internal::TimerNode& timer, std::chrono::steady_clock::time_point when);
  void cancel(internal::TimerNode& timer) { timers_.cancel(timer); }

  /// When the turn that runs now began: the time without a look at the clock. On this worker.
  std::chrono::steady_clock::time_point turn_time() const { return turn_time_; }
  /// True when a timer is set or a descriptor watched, so that something from outside may wake a task. On this worker.
  bool expects_events() const { return timers_.size() > 0 || reactor_.watched() > 0; }
  /// How many times a fiber has begun to run here, and whether the worker sleeps. Any thread; for the watchdog.
  std::uint64_t steps() const { return steps_.load(std::memory_order_relaxed); }
  bool is_sleeping() const { return sleeping_.load(std::memory_order_relaxed); }
  /// The thread that runs it. Any thread, while it runs.
  pthread_t thread() const { return thread_.load(std::memory_order_acquire); }
  /// Where the last panic on this worker came from; null after none. On this worker. See panic_origin.h.
  std::shared_ptr<const internal::PanicOrigin> panic_origin;

  /// One operation completed without suspending. False when the budget of the running fiber is spent: it should yield.
  bool spend_budget() { return --budget_ > 0; }

  /// Runs fibers until stop(), then cancels the live ones and runs on until no worker of the runtime has one.
  void run();
  /// Before run(): forgets an earlier stop().
  void prepare() { stopping_.store(false, std::memory_order_relaxed); }
  /// Any thread.
  void stop();
  /// Any thread: ends a wait for events.
  void interrupt() { reactor_.interrupt(); }
  /// On this worker: calls `visit` for each live fiber.
  template <class F>
  void for_each_fiber(F visit) const {
    for (internal::Fiber* fiber = live_; fiber != nullptr; fiber = fiber->live_next_) visit(*fiber);
  }

  /// The head of their list.
  const internal::Fiber* first_live() const { return live_; }

 private:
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
  // For a counter that is written on this worker alone: no read-modify-write is needed.
  static void add_one(std::atomic<std::uint64_t>& counter) {
    counter.store(counter.load(std::memory_order_relaxed) + 1, std::memory_order_release);
  }
  void count_step() { add_one(steps_); }
  // To another thread's worker.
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
  // How many times in a row it may look in vain before it sleeps at once.
  int spins_ = 0;
  internal::Fiber* live_ = nullptr;
  // The id of the last fiber that began here; the worker's index is in the upper 16 bits.
  std::uint64_t last_fiber_;
  // The live fibers were cancelled, and every new one is.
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
