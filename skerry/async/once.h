// SPDX-License-Identifier: Apache-2.0
//
// Once runs a piece of work one time. The first caller runs it, and the others wait until it has finished.
//
//   co_await once.run([&]() -> Task<> { table = co_await load(); });
#pragma once

#include <cstddef>
#include <utility>

#include "skerry/async/internal/wait_queue.h"
#include "skerry/async/task.h"

namespace skerry {

/// May be shared between workers. Must outlive its callers.
class Once final : internal::WaitQueue {
 public:
  /// Runs f, which returns a Task<>, unless an earlier run succeeded; waits if a run is in progress. A run that fails,
  /// panics or is cancelled does not count: its caller gets the failure, and the next waiter runs its own f. A
  /// cancelled waiter leaves the queue. Calling run() on the same Once from f deadlocks.
  template <class F>
  Task<> run(F f) {
    if (co_await Turn(*this)) {
      Running running(*this);
      co_await f();
      running.succeeded = true;
    }
  }
  /// Returns true if a run has succeeded. Thread-safe.
  bool is_done() const;

 private:
  enum class State { kIdle, kRunning, kDone };

  // Returns true to the caller that must do the work.
  class Turn final : public internal::QueuedWait {
   public:
    explicit Turn(Once& once) : QueuedWait("once", once), once_(once) {}
    bool await_resume() noexcept {
      QueuedWait::await_resume();
      return !once_.is_done();
    }

   private:
    Once& once_;
  };

  struct Running {
    explicit Running(Once& of) : once(of) {}
    Running(const Running&) = delete;
    Running& operator=(const Running&) = delete;
    ~Running() { once.ended(succeeded); }
    Once& once;
    bool succeeded = false;
  };

  void ended(bool succeeded);
  bool try_take(std::size_t want) override;
  void grant() override;

  State state_ = State::kIdle;
};

}  // namespace skerry
