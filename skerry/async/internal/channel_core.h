// SPDX-License-Identifier: Apache-2.0
//
// The type-independent part of channels and select: waiter queues and waits. It follows Go's runtime: each channel has
// one lock; select takes all locks in address order and polls its cases in random order; a task that waits on several
// cases is claimed with a single compare-and-swap.
#pragma once

#include <atomic>
#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "skerry/async/internal/biased_lock.h"
#include "skerry/async/internal/fiber.h"
#include "skerry/async/internal/timer_wheel.h"
#include "skerry/async/internal/worker.h"

namespace skerry::internal {

/// A task's entry in a channel's wait queue. Lives in the waiting frame.
struct Waiter {
  enum class Direction : std::uint8_t { kSend, kReceive };
  explicit Waiter(Direction of) : direction(of) {}
  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;

  Waiter* previous = nullptr;
  Waiter* next = nullptr;
  Fiber* fiber = nullptr;
  /// The value to send, or where to put the received one.
  void* slot = nullptr;
  const Direction direction;
  /// This is the task's only waiter, so holding the lock is enough to claim it.
  bool alone = false;
  bool queued = false;
  /// The operation completed, or the channel was closed, in which case `ok` is false.
  bool completed = false;
  bool ok = false;

  /// Completes the operation and wakes the claimed task. Its frame may be destroyed immediately afterwards.
  void complete(bool with_value) {
    completed = true;
    ok = with_value;
    fiber->wake();
  }
};

/// FIFO queue, guarded by the channel's lock.
class WaiterQueue {
 public:
  void push(Waiter& waiter) {
    waiter.previous = last_;
    waiter.next = nullptr;
    (last_ != nullptr ? last_->next : first_) = &waiter;
    last_ = &waiter;
    waiter.queued = true;
  }
  void remove(Waiter& waiter) {
    (waiter.previous != nullptr ? waiter.previous->next : first_) = waiter.next;
    (waiter.next != nullptr ? waiter.next->previous : last_) = waiter.previous;
    waiter.queued = false;
  }
  Waiter* first() const { return first_; }

 private:
  Waiter* first_ = nullptr;
  Waiter* last_ = nullptr;
};

/// A channel lives as long as a handle (Channel<T>) or a wait refers to it.
class ChannelCore {
 public:
  constexpr explicit ChannelCore(std::size_t channel_capacity) : capacity(channel_capacity) {}
  ChannelCore(const ChannelCore&) = delete;
  ChannelCore& operator=(const ChannelCore&) = delete;
  static void* operator new(std::size_t size) { return allocate_frame(size); }
  static void operator delete(void* channel, std::size_t size) noexcept { free_frame(channel, size); }

  const std::size_t capacity;
  BiasedLock lock;
  /// Guarded by the lock, like everything below unless noted.
  bool closed = false;

  virtual std::size_t buffered() const = 0;
  void enqueue(Waiter& waiter) {
    ++owners_;
    queue_of(waiter).push(waiter);
  }
  /// Dequeues and returns the first waiter whose task can be claimed, or null. Discards waiters whose task has already
  /// been woken.
  Waiter* claim_sender() { return senders_.first() != nullptr ? claim_first(senders_) : nullptr; }
  Waiter* claim_receiver() { return receivers_.first() != nullptr ? claim_first(receivers_) : nullptr; }

  /// The following functions acquire the lock. leave() unregisters a task that was waiting. It returns false if the
  /// waiter is the task's only one (`alone`) and has already been dequeued, which means that its task has already been
  /// claimed.
  bool leave(Waiter& waiter);
  /// Returns false if the channel was already closed.
  bool close();
  bool is_closed();
  bool is_drained();
  std::size_t size();

  void add_handle() { handles_.fetch_add(1, std::memory_order_relaxed); }
  void drop_handle();

 protected:
  virtual ~ChannelCore() = default;

 private:
  WaiterQueue& queue_of(const Waiter& waiter) {
    return waiter.direction == Waiter::Direction::kSend ? senders_ : receivers_;
  }
  // Not inlined: a channel with free buffer space has no waiters.
  Waiter* claim_first(WaiterQueue& queue);

  WaiterQueue senders_;
  WaiterQueue receivers_;
  // All handles count as one owner. Each waiter counts until its task leaves or, if `alone`, is claimed.
  std::uint32_t owners_ = 1;
  std::atomic<std::uint32_t> handles_{1};
};

/// Sentinel for moved-from channel pointers. Never used as a channel.
class MovedFromChannel final : public ChannelCore {
 public:
  constexpr MovedFromChannel() : ChannelCore(0) {}
  ~MovedFromChannel() override = default;
  std::size_t buffered() const override { return 0; }
};
extern MovedFromChannel moved_from_channel;
/// Panics with the name of the current task.
[[noreturn]] void used_moved_from_channel();

/// The wait of one send or receive. It does everything in await_suspend, under one lock.
class ChannelWait : public Wait {
 public:
  bool await_ready() const noexcept { return false; }
  bool cancel() noexcept override;
  const void* object() const override { return channel_; }

 protected:
  ChannelWait(const char* what, ChannelCore* channel, Waiter::Direction direction)
      : Wait(what), channel_(channel), waiter_(direction) {}
  ~ChannelWait() = default;

  /// Called on completion. Returns true if the task must suspend anyway because its budget is exhausted.
  static bool completed(PromiseBase* frame) {
    Worker* worker = Worker::current();
    if (worker->spend_budget()) [[likely]]
      return false;
    worker->fiber()->go_to_end_of_queue(frame);
    return true;
  }
  /// Suspends until the operation is completed; forever on a nil channel. Requires the lock. Returns true.
  bool wait(PromiseBase* frame);

  ChannelCore* const channel_;
  Waiter waiter_;
};

/// One alternative of a select.
class SelectCase {
 public:
  enum class Kind : std::uint8_t { kChannel, kTimer, kCancellation, kDefault };
  explicit SelectCase(Kind kind) : kind_(kind) {}
  virtual ~SelectCase() = default;
  SelectCase& operator=(const SelectCase&) = delete;
  Kind kind() const { return kind_; }
  /// The case was chosen: delivers, or panics. Runs in the resumed task.
  virtual void finish() {}

 protected:
  SelectCase(const SelectCase&) = default;

 private:
  Kind kind_;
};

class ChannelCase : public SelectCase {
 public:
  using Direction = Waiter::Direction;
  ChannelCase(Direction direction, ChannelCore* channel)
      : SelectCase(Kind::kChannel), waiter(direction), channel_(channel) {}

  /// Null for a nil channel.
  ChannelCore* channel() const { return channel_; }
  /// Under the channel's lock: completes the operation if it can be done now, and sets waiter.ok.
  virtual bool try_complete() = 0;
  Waiter waiter;

 private:
  ChannelCore* channel_;
};

class TimerCase : public SelectCase {
 public:
  explicit TimerCase(std::chrono::steady_clock::time_point until) : SelectCase(Kind::kTimer), until_(until) {}
  TimerCase(TimerCase&& other) noexcept : SelectCase(Kind::kTimer), until_(other.until_) {}
  std::chrono::steady_clock::time_point until() const { return until_; }
  struct Timer : TimerNode {
    Fiber* fiber = nullptr;
    bool completed = false;
  };
  Timer timer;

 private:
  std::chrono::steady_clock::time_point until_;
};

class CancellationCase final : public SelectCase {
 public:
  CancellationCase() : SelectCase(Kind::kCancellation) {}
};

class DefaultCase final : public SelectCase {
 public:
  DefaultCase() : SelectCase(Kind::kDefault) {}
};

/// The wait for one of several cases, which outlive it.
class SelectWait final : public Wait {
 public:
  static constexpr std::size_t kMaxCases = 64;

  /// `has_default`: a default case is among the cases, so the wait never suspends.
  SelectWait(std::span<SelectCase* const> cases, bool has_default)
      : Wait("select"), cases_(cases), has_default_(has_default) {}

  /// Returns false, without suspending, if a case completed immediately or the default case was chosen.
  bool suspend(PromiseBase* frame);
  /// Delivers the chosen case and returns its index. Panics if that was a send on a closed channel.
  std::size_t finish();
  bool cancel() noexcept override;

 private:
  class LockAll;
  std::optional<std::size_t> find(SelectCase::Kind kind) const;
  bool choose_ready();
  void enqueue();
  std::size_t leave_queues() noexcept;

  std::span<SelectCase* const> cases_;
  const bool has_default_;
  Fiber* fiber_ = nullptr;
  // kMaxCases: not known yet.
  std::size_t chosen_ = kMaxCases;
};

}  // namespace skerry::internal
