// SPDX-License-Identifier: Apache-2.0
//
// A Fiber is a chain of awaiting tasks that is scheduled as a unit, like a goroutine. It stays on one worker for life,
// but any thread may wake it. Services use it through go, with_scope and Task.
//
// Invariants:
//  1. A fiber runs only on its home worker, and its fields are accessed only there unless noted otherwise.
//  2. `waiting_` is true while the fiber waits. The thread that clears it (try_claim) must wake the fiber exactly once.
//  3. A fiber unlinks itself from everything that could claim it before it continues, so no claim arrives late.
#pragma once

#include <atomic>
#include <chrono>
#include <coroutine>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <utility>

#include "skerry/async/internal/cancel.h"
#include "skerry/async/internal/context_values.h"
#include "skerry/async/internal/promise.h"

namespace skerry {
class Worker;
}

namespace skerry::internal {

class StepCost;

/// A fiber's name in reports, and the address of its spawn site (null if unknown).
struct SpawnLabel {
  SpawnLabel(const char* task_name, const void* code = nullptr) : name(task_name), spawned_at(code) {}
  const char* name;
  const void* spawned_at;
};

/// An entry in a worker's inbox or ready queue. Intrusive: embedded in its owner.
struct WorkItem {
  WorkItem* next = nullptr;
  void (*run)(WorkItem*) = nullptr;
};

/// One wait of a fiber. It lives in the awaiter, in the waiting frame.
class Wait {
 public:
  explicit Wait(const char* what) : what_(what) {}
  Wait(const Wait&) = delete;
  Wait& operator=(const Wait&) = delete;

  /// Called on the home worker when the waiting task's context is cancelled. Returns true if it claimed the fiber and
  /// unlinked the wait; the task then ends. Returns false if the wait will finish on its own (a claim is in progress,
  /// or the operation must run to completion).
  virtual bool cancel() noexcept = 0;

  /// What the task waits for, for reports: "channel receive".
  const char* what() const { return what_; }
  /// The object waited on (channel, mutex), for reports. Null if there is no single object.
  virtual const void* object() const { return nullptr; }
  /// The id of the task that holds the awaited resource; 0 if unknown.
  virtual std::uint64_t holder() const { return 0; }

 protected:
  ~Wait() = default;

 private:
  friend struct TaskLayout;
  const char* what_;
};

/// Distinct types let one object embed two work items.
struct StepItem : WorkItem {};
struct PokeItem : WorkItem {};

class Fiber : public Continuation, private StepItem, private PokeItem {
 public:
  /// Creates a child of `scope`. If `scope` is null, the fiber has no parent to cancel it.
  Fiber(Worker& home, ScopeNode* scope, SpawnLabel label);
  virtual ~Fiber() {
    // Completion already removed the fiber from its scope, unless a derived constructor threw.
    if (scope_ != nullptr) [[unlikely]]
      scope_->remove(*this);
  }

  /// The fiber that runs on this thread; null outside of tasks.
  static Fiber* current();

  /// Marks the fiber as waiting until it is claimed. Call before publishing the wait.
  void begin_wait(Wait* wait, PromiseBase* frame) {
    wait_ = wait;
    frame_ = frame;
    waiting_.store(true, std::memory_order_release);
  }
  /// Undoes begin_wait if the wait completed immediately. The wait must not have been published.
  void abandon_wait() {
    wait_ = nullptr;
    waiting_.store(false, std::memory_order_relaxed);
  }
  /// Thread-safe. Returns true to the one caller that may wake the fiber.
  bool try_claim() {
    bool expected = true;
    return waiting_.load(std::memory_order_relaxed) &&
           waiting_.compare_exchange_strong(expected, false, std::memory_order_acq_rel);
  }
  /// Like try_claim, for a caller that has the exclusive right to claim the fiber.
  void claim() { waiting_.store(false, std::memory_order_relaxed); }
  bool is_waiting() const { return waiting_.load(std::memory_order_acquire); }

  /// Reschedules the fiber on its worker. Call from any thread after a successful claim.
  void wake();
  /// Notifies the fiber that one of its cancel nodes was cancelled. Thread-safe.
  void poke();

  /// Yields to other fibers after an operation that completed without waiting. Call on the home worker.
  void go_to_end_of_queue(PromiseBase* frame);
  /// Instead of waiting, ends the frame as cancelled in the fiber's next step. Call on the home worker.
  void end_in_turn(PromiseBase* frame);

  /// True when the innermost context of the running task is cancelled.
  bool cancelled() const { return cancel_state() != CancelState::kLive; }
  CancelState cancel_state() const {
    return cancel_top_ != nullptr ? cancel_top_->state() : cancel_state_.load(std::memory_order_acquire);
  }
  /// Like `cancelled`, for long computations: checks all enclosing scopes, whose cancellation otherwise reaches the
  /// fiber only when its worker is free.
  bool sees_cancellation() const;
  /// The deadline of the innermost context.
  Deadline deadline() const {
    if (cancel_top_ != nullptr) return cancel_top_->deadline();
    return scope_ != nullptr ? scope_->deadline() : kNoDeadline;
  }
  /// Cancels the whole fiber. Thread-safe. See CancelNode::cancel.
  void cancel(CancelState cause);
  /// The scope that the fiber is a child of, or null.
  ScopeNode* scope() const { return scope_; }

  /// Adds the duration of this and each further step to `cost`, also for the children that start on this worker from
  /// now on. Null ends that. Call it from the fiber; the cost must outlive them all.
  void time_steps(StepCost* cost);
  bool is_timed() const { return cost_ != nullptr; }

  Worker* home() const { return home_; }
  const char* name() const { return label_.name; }
  const void* spawned_at() const { return label_.spawned_at; }
  const Wait* wait() const { return wait_; }
  /// The innermost frame, while the fiber waits.
  PromiseBase* frame() const { return frame_; }
  std::uint64_t id() const { return id_; }
  /// When the fiber started and when it last stopped running, at the resolution of a worker turn.
  std::chrono::steady_clock::time_point since() const { return since_; }
  std::chrono::steady_clock::time_point stopped_running() const { return stopped_running_; }
  ContextValues values;

  // The root: see Continuation.
  void drop_child() noexcept final;
  void deliver(Error&& error, bool by_cancellation) noexcept final;

 protected:
  /// Creates the root frame, or returns null on failure. Called once, on the home worker, before the first step.
  virtual PromiseBase* start() = 0;
  /// Reads the finished root frame's promise and notifies any waiter. Called once, on the home worker.
  virtual void finished() noexcept = 0;
  /// Destroys the root frame if it still exists.
  void destroy_root() noexcept {
    if (PromiseBase* root = std::exchange(root_, nullptr)) root->handle().destroy();
  }

  /// The failure that ended the (already destroyed) root frame, or the panic that prevented its creation.
  struct Failure {
    Failure(std::optional<Error> why, std::exception_ptr thrown) : error(std::move(why)), panic(std::move(thrown)) {}
    ~Failure();
    std::optional<Error> error;
    std::exception_ptr panic;
  };
  std::unique_ptr<Failure> failure_;
  PromiseBase* root_ = nullptr;

 private:
  friend class skerry::Worker;
  friend class CancelNode;
  friend class ScopeNode;
  friend struct TaskLayout;
  enum class NextStep : std::uint8_t { kBegin, kGoOn, kEndCancelled };
  void resume();
  void after_step();
  void drop_reference();
  static void run_step(WorkItem* item);
  static void run_poke(WorkItem* item);
  void context_cancelled();
  void tell_children();
  void cancel_wait();

  Worker* const home_;
  const SpawnLabel label_;
  std::uint64_t id_ = 0;
  Wait* wait_ = nullptr;
  PromiseBase* frame_ = nullptr;
  std::chrono::steady_clock::time_point since_;
  std::chrono::steady_clock::time_point stopped_running_;
  // Links in the home worker's list of live fibers: the next fiber, and the pointer to this one.
  Fiber* live_next_ = nullptr;
  Fiber** live_link_ = nullptr;
  CancelNode* cancel_top_ = nullptr;
  ScopeNode* scope_;
  StepCost* cost_ = nullptr;
  // Links in the scope's list of children.
  std::atomic<Fiber*> next_sibling_{nullptr};
  std::atomic<Fiber*>* sibling_link_ = nullptr;
  // Small members last, so derived classes can reuse the tail padding. There may be millions of fibers.
  std::atomic<bool> waiting_{false};
  std::atomic<bool> poke_pending_{false};
  std::atomic<CancelState> cancel_state_{CancelState::kLive};
  NextStep next_step_ = NextStep::kBegin;
  bool far_child_ = false;
  // One reference for the fiber itself and one for a pending poke. The object is deleted at zero.
  std::atomic<std::uint8_t> references_{1};
};

}  // namespace skerry::internal
