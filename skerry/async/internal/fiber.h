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

/// What reports call a fiber, and the address of the code that started it (null: not known).
struct SpawnLabel {
  SpawnLabel(const char* task_name, const void* code = nullptr) : name(task_name), spawned_at(code) {}
  const char* name;
  const void* spawned_at;
};

/// A piece of work in a worker's inbox or ready queue. Intrusive: it lives in what it is about.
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

  /// The context of the waiting task was cancelled. Called on the home worker. Returns true after it has claimed the
  /// fiber and unlinked the wait: the task then ends. Returns false when the wait ends by itself (a claim is under way,
  /// or the operation has to be waited for).
  virtual bool cancel() noexcept = 0;

  /// What the task waits for, for reports: "channel receive".
  const char* what() const { return what_; }
  /// What it stands in line at, for reports: the channel, the mutex. Null where there is no one thing.
  virtual const void* object() const { return nullptr; }
  /// The id of the task that has what this one waits for; 0 where that is not known.
  virtual std::uint64_t holder() const { return 0; }

 protected:
  ~Wait() = default;

 private:
  const char* what_;
};

/// Two items in one object need two types.
struct StepItem : WorkItem {};
struct PokeItem : WorkItem {};

class Fiber : public Continuation, private StepItem, private PokeItem {
 public:
  /// A child of `scope`, which may be null: then nothing cancels the fiber from above.
  Fiber(Worker& home, ScopeNode* scope, SpawnLabel label);
  virtual ~Fiber() {
    // Its end has taken it out of its scope, unless a derived class could not be constructed.
    if (scope_ != nullptr) [[unlikely]]
      scope_->remove(*this);
  }

  /// The fiber that runs on this thread; null outside of tasks.
  static Fiber* current();

  /// Suspends: from here until a claim the fiber waits. Call before the wait becomes visible to others.
  void begin_wait(Wait* wait, PromiseBase* frame) {
    wait_ = wait;
    frame_ = frame;
    waiting_.store(true, std::memory_order_release);
  }
  /// Takes back begin_wait when the wait turned out to be over at once. Nobody may have seen it.
  void abandon_wait() {
    wait_ = nullptr;
    waiting_.store(false, std::memory_order_relaxed);
  }
  /// Any thread. True for the one caller that may wake the fiber.
  bool try_claim() {
    bool expected = true;
    return waiting_.load(std::memory_order_relaxed) &&
           waiting_.compare_exchange_strong(expected, false, std::memory_order_acq_rel);
  }
  /// try_claim for whoever alone may claim the fiber now.
  void claim() { waiting_.store(false, std::memory_order_relaxed); }
  bool is_waiting() const { return waiting_.load(std::memory_order_acquire); }

  /// Any thread, after a successful claim: the fiber runs again on its worker.
  void wake();
  /// Any thread: lets the fiber see that one of its cancel nodes was cancelled.
  void poke();

  /// On the home worker, instead of a wait: what the fiber wanted is done, and others get their turn before it goes on.
  void go_to_end_of_queue(PromiseBase* frame);
  /// On the home worker, instead of a wait: the frame ends with the cancellation of the task in the fiber's next step.
  void end_in_turn(PromiseBase* frame);

  /// True when the innermost context of the running task is cancelled.
  bool cancelled() const { return cancel_state() != CancelState::kLive; }
  CancelState cancel_state() const {
    return cancel_top_ != nullptr ? cancel_top_->state() : cancel_state_.load(std::memory_order_acquire);
  }
  /// `cancelled` for a long computation: looks at all the scopes above, of whose cancellation the fiber is only told
  /// when its worker has time.
  bool sees_cancellation() const;
  /// Of the innermost context.
  Deadline deadline() const {
    if (cancel_top_ != nullptr) return cancel_top_->deadline();
    return scope_ != nullptr ? scope_->deadline() : kNoDeadline;
  }
  /// Any thread: cancels the whole fiber. See CancelNode::cancel.
  void cancel(CancelState cause);
  /// The scope that the fiber is a child of, or null.
  ScopeNode* scope() const { return scope_; }

  Worker* home() const { return home_; }
  const char* name() const { return label_.name; }
  const void* spawned_at() const { return label_.spawned_at; }
  const Wait* wait() const { return wait_; }
  /// The innermost frame, while the fiber waits.
  PromiseBase* frame() const { return frame_; }
  std::uint64_t id() const { return id_; }
  /// The next one in the home worker's list of live fibers.
  const Fiber* next_live() const { return live_next_; }
  /// When it was started, and when it last stopped running; both to the turn of the worker.
  std::chrono::steady_clock::time_point since() const { return since_; }
  std::chrono::steady_clock::time_point stopped_running() const { return stopped_running_; }
  ContextValues values;

  // The root: see Continuation.
  void drop_child() noexcept final;
  void deliver(Error&& error, bool by_cancellation) noexcept final;

 protected:
  /// Makes the root frame; called once, on the home worker, before the first step. Null when that failed.
  virtual PromiseBase* start() = 0;
  /// The root frame ended: look at its promise, tell whoever waits. Called once, on the home worker.
  virtual void finished() noexcept = 0;
  /// Destroys the root frame if it still exists.
  void destroy_root() noexcept {
    if (PromiseBase* root = std::exchange(root_, nullptr)) root->handle().destroy();
  }

  /// What ended the root frame, which is destroyed by then, or the panic that let none come to be.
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
  // The list of live fibers of the home worker: the next one, and what points to this one.
  Fiber* live_next_ = nullptr;
  Fiber** live_link_ = nullptr;
  CancelNode* cancel_top_ = nullptr;
  ScopeNode* scope_;
  // The same for the children of the scope.
  std::atomic<Fiber*> next_sibling_{nullptr};
  std::atomic<Fiber*>* sibling_link_ = nullptr;
  // Small ones last: what a derived class adds may fit behind them. There may be millions of fibers.
  std::atomic<bool> waiting_{false};
  std::atomic<bool> poke_pending_{false};
  std::atomic<CancelState> cancel_state_{CancelState::kLive};
  NextStep next_step_ = NextStep::kBegin;
  bool far_child_ = false;
  // Its own and that of a poke. The object lives until the last one is gone.
  std::atomic<std::uint8_t> references_{1};
};

}  // namespace skerry::internal
