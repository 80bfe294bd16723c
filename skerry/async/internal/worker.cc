// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/worker.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include "skerry/async/crash_report.h"
#include "skerry/async/diagnostics/watchdog.h"
#include "skerry/async/internal/long_turn.h"
#include "skerry/async/internal/relax_processor.h"
#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/check.h"
#include "skerry/base/clock.h"

namespace skerry {
namespace {

using Clock = std::chrono::steady_clock;

// How often a worker checks stop_limit during shutdown.
constexpr std::chrono::milliseconds kStopCheckInterval{20};

// Maximum poll timeout. A timer may be centuries away, which would overflow the clock.
constexpr std::uint64_t kMaxWaitMs = 3'600'000;

// See Worker::spin.
constexpr int kSpinsInVain = 4;
constexpr std::chrono::microseconds kShortSleep{100};

// After this time, no further step of a turn begins.
constexpr std::chrono::milliseconds kTurnLength{1};

// Lags by up to one tick of the kernel, and is cheap enough to read after every step.
Clock::time_point coarse_now() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return Clock::time_point(std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec));
}

}  // namespace

bool internal::is_turn_overdue() {
  const Worker* worker = Worker::current();
  return worker != nullptr && worker->runtime().control_worker() != nullptr &&
         coarse_now() - worker->turn_time() >= kTurnLength;
}

Task<> internal::give_way() {
  co_await yield();
  if (is_cancelled()) co_await EndIfCancelled();
}

Worker::Worker(Runtime& runtime, unsigned index)
    : runtime_(runtime),
      index_(index),
      started_(steady_now()),
      reactor_(runtime.is_simulated()),
      last_fiber_(static_cast<std::uint64_t>(index) << 48) {}

Worker::~Worker() { SKERRY_CHECK(live_ == nullptr, "worker destroyed while it has live tasks"); }

void Worker::at_end_of_turn(internal::WorkItem& item) { end_of_turn_.push(item); }

// The inbox is a stack that its owner drains in one operation. Only a push onto an empty stack must check whether the
// worker is asleep: later items are drained with the first. Sequential consistency orders this push against the owner's
// recheck of the inbox after marking itself asleep.
void Worker::send(internal::WorkItem& item) {
  internal::WorkItem* head = inbox_.load(std::memory_order_relaxed);
  do {
    item.next = head;
  } while (!inbox_.compare_exchange_weak(head, &item, std::memory_order_seq_cst, std::memory_order_relaxed));
  if (sleeping_.load(std::memory_order_seq_cst) && sleeping_.exchange(false, std::memory_order_seq_cst)) {
    reactor_.interrupt();
  }
}

void Worker::drain_inbox() {
  if (inbox_.load(std::memory_order_relaxed) == nullptr) return;
  internal::WorkItem* newest_first = inbox_.exchange(nullptr, std::memory_order_seq_cst);
  internal::WorkItem* oldest_first = nullptr;
  while (newest_first != nullptr) {
    internal::WorkItem* next = std::exchange(newest_first->next, oldest_first);
    oldest_first = std::exchange(newest_first, next);
  }
  while (oldest_first != nullptr) {
    internal::WorkItem* next = oldest_first->next;
    ready_.push(*oldest_first);
    oldest_first = next;
  }
}

std::uint64_t Worker::tick_of(Clock::time_point when) const {
  if (when <= started_) return 0;
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(when - started_).count());
}

void Worker::schedule(internal::TimerNode& timer, Clock::time_point when) {
  // Rounded up: a timer never fires early.
  timers_.schedule(timer, when == internal::kNoDeadline ? internal::TimerWheel::kNever - 1 : tick_of(when) + 1);
}

void Worker::begin_turn() {
  turn_time_ = steady_now();
  if (const auto busy = busy_.load(std::memory_order_relaxed); busy >= 0)
    busy_.store(busy - turn_time_.time_since_epoch().count(), std::memory_order_relaxed);
  if (timers_.size() > 0) timers_.advance(tick_of(turn_time_));
}

std::chrono::nanoseconds Worker::busy_time() const {
  const std::chrono::nanoseconds busy(busy_.load(std::memory_order_relaxed));
  return busy.count() >= 0 ? busy : busy + steady_now().time_since_epoch();
}

void Worker::run_ready() {
  const bool is_extra = index_ >= runtime_.worker_count();
  for (int step = 0; step < kStepsPerTurn && !ready_.empty(); ++step) {
    internal::WorkItem* item = ready_.pop();
    item->run(item);
    // Only timers, sockets, their pending writes and the queue of the spare workers wait for the end of a turn.
    if ((is_extra || expects_events()) && coarse_now() - turn_time_ >= kTurnLength) {
      polled_ = {};
      return;
    }
  }
}

void Worker::run_end_of_turn() {
  // Run only the items queued so far: an item may reschedule itself for the next turn.
  Queue due = std::exchange(end_of_turn_, Queue{});
  while (!due.empty()) {
    internal::WorkItem* item = due.pop();
    item->run(item);
  }
}

// Two workers whose tasks ping-pong would sleep and wake each other on every exchange, which costs far more than the
// tasks themselves. So after a very short sleep, the worker spins before sleeping again, and keeps doing so until
// spinning has failed to find work a few times.
bool Worker::spin() {
  constexpr int kLooksAtOnce = 16;
  constexpr int kMaxRounds = 200;
  if (spins_ == 0) return false;
  const Clock::time_point end = steady_now() + kSpinTime;
  for (int round = 0; round < kMaxRounds && steady_now() < end; ++round) {
    for (int look = 0; look < kLooksAtOnce; ++look) {
      if (inbox_.load(std::memory_order_relaxed) != nullptr) {
        spins_ = kSpinsInVain;
        return true;
      }
      internal::relax_processor();
    }
  }
  --spins_;
  return false;
}

void Worker::wait_for_work() {
  if (spin()) return;
  const Clock::time_point begin = steady_now();
  busy_.store(busy_.load(std::memory_order_relaxed) + begin.time_since_epoch().count(), std::memory_order_relaxed);
  std::chrono::nanoseconds limit = std::chrono::nanoseconds::max();
  if (timers_.size() > 0) {
    const std::uint64_t tick = std::min(timers_.next_tick(), timers_.now_tick() + kMaxWaitMs);
    const auto due = started_ + std::chrono::milliseconds(tick);
    limit = std::max(std::chrono::nanoseconds::zero(), std::chrono::nanoseconds(due - begin));
  }
  sleeping_.store(true, std::memory_order_seq_cst);
  if (stopping_.load(std::memory_order_seq_cst)) limit = std::min<std::chrono::nanoseconds>(limit, kStopCheckInterval);
  if (inbox_.load(std::memory_order_seq_cst) != nullptr || !ready_.empty()) limit = std::chrono::nanoseconds::zero();
  reactor_.poll(limit);
  sleeping_.store(false, std::memory_order_relaxed);
  runtime_.watchdog().work_begins();
  if (inbox_.load(std::memory_order_relaxed) != nullptr && steady_now() - begin < kShortSleep) {
    spins_ = std::max(spins_, 1);
  }
}

// Cancels this worker's live fibers; add_live cancels those started later. Children of a scope are left to the scope,
// which may be shielded.
void Worker::begin_stop() {
  stop_begun_ = true;
  for_each_fiber([](internal::Fiber& fiber) {
    if (fiber.scope() == nullptr) fiber.cancel(internal::CancelState::kCancelled);
  });
}

// Shutdown is complete only when no worker has a live task, since a live task may still wake or spawn tasks on any
// other worker.
bool Worker::may_end() {
  runtime_.check_stop_limit();
  if (!ready_.empty() || !end_of_turn_.empty() || inbox_.load(std::memory_order_acquire) != nullptr) return false;
  return runtime_.live_fibers() == 0;
}

void Worker::run() {
  Worker* outer = std::exchange(internal::current_worker, this);
  const internal::SignalStack signal_stack;
  thread_.store(::pthread_self(), std::memory_order_release);
  runtime_.watchdog().attach_thread(*this);
  for (;;) {
    drain_inbox();
    begin_turn();
    run_ready();
    run_end_of_turn();
    if (stopping_.load(std::memory_order_acquire)) {
      if (!stop_begun_) begin_stop();
      if (may_end()) break;
    }
    if (ready_.empty() && end_of_turn_.empty()) {
      wait_for_work();
    } else if (turn_time_ - polled_ >= kPollInterval) {
      polled_ = turn_time_;
      reactor_.poll(std::chrono::nanoseconds::zero());
    }
  }
  stop_begun_ = false;
  runtime_.interrupt_all();
  internal::current_worker = outer;
}

void Worker::stop() {
  stopping_.store(true, std::memory_order_seq_cst);
  reactor_.interrupt();
}

void Worker::add_live(internal::Fiber& fiber) {
  fiber.id_ = ++last_fiber_;
  fiber.since_ = turn_time_;
  fiber.stopped_running_ = turn_time_;
  if (live_ != nullptr) live_->live_link_ = &fiber.live_next_;
  fiber.live_next_ = live_;
  fiber.live_link_ = &live_;
  live_ = &fiber;
  if (stop_begun_ && fiber.scope() == nullptr) fiber.cancel(internal::CancelState::kCancelled);
}

void Worker::remove_live(internal::Fiber& fiber) {
  if (fiber.live_next_ != nullptr) fiber.live_next_->live_link_ = fiber.live_link_;
  *fiber.live_link_ = fiber.live_next_;
  add_one(fibers_ended_);
}

}  // namespace skerry
