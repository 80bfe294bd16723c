// SPDX-License-Identifier: Apache-2.0
//
// Once: a piece of work that is done one time, by whoever comes first; all others wait until it is done.
//
//   co_await once.run([&]() -> Task<> { table = co_await load(); });
#pragma once

#include <cstddef>
#include <utility>

#include "skerry/async/internal/wait_queue.h"
#include "skerry/async/task.h"

namespace skerry {

/// Must outlive its callers. Used across workers.
class Once final : internal::WaitQueue {
 public:
  /// Runs f, which returns a Task<>, unless a run has succeeded; waits for the run that is under way. A run that ends
  /// with an error, a panic or the cancellation of its caller does not count: that caller gets the failure, and the
  /// next one that waits runs its own f. A cancelled waiter leaves. f must not run the same Once: it would wait for
  /// itself.
  template <class F>
  Task<> run(F f) {
    if (co_await Turn(*this)) {
      Running running(*this);
      co_await f();
      running.succeeded = true;
    }
  }
  /// Any thread: whether a run has succeeded.
  bool is_done() const;

 private:
  enum class State { kIdle, kRunning, kDone };

  // Gives true to the one that is to run.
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
