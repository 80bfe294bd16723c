// SPDX-License-Identifier: Apache-2.0
//
// Starts a task as a fiber, for go and Scope. The callable and its arguments are moved into the fiber and live until
// the task ends, so captures and reference parameters stay valid. They are destroyed before completion is signalled.
#pragma once

#include <exception>
#include <functional>
#include <optional>
#include <tuple>
#include <type_traits>
#include <utility>

#include "skerry/async/internal/fiber.h"
#include "skerry/async/internal/worker.h"
#include "skerry/async/task.h"

namespace skerry::internal {

/// A callable for go and similar functions: takes these arguments and returns a Task. A Task itself does not qualify:
/// write go(load, id), not go(load(id)).
template <class F, class... Args>
concept TaskFunction =
    requires { typename std::invoke_result_t<std::decay_t<F>&, std::decay_t<Args>...>::promise_type; };

template <class F, class... Args>
using TaskValue = typename std::invoke_result_t<std::decay_t<F>&, std::decay_t<Args>...>::value_type;

/// How a spawned task ended: `panic` is set, or `result` is.
template <class T>
struct SpawnEnd {
  std::optional<Result<T>> result;
  std::exception_ptr panic;
};

template <class T, class OnEnd, class F, class... Args>
class SpawnedFiber final : public Fiber {
 public:
  SpawnedFiber(Worker& home, ScopeNode* scope, SpawnLabel label, OnEnd on_end, F function, Args... args)
      : Fiber(home, scope, label), on_end_(std::move(on_end)), call_(std::move(function), std::move(args)...) {}
  // The call was destroyed when the task ended, which always precedes the fiber's destruction.
  ~SpawnedFiber() override {}

  static void* operator new(std::size_t size) { return allocate_frame(size); }
  static void operator delete(void* fiber, std::size_t size) noexcept { free_frame(fiber, size); }

 private:
  PromiseBase* start() override {
    try {
      auto frame = std::apply(call_.function, std::move(call_.args)).release();
      frame.promise().continuation = this;
      return &frame.promise();
    } catch (...) {
      failure_ = std::make_unique<Failure>(std::nullopt, std::current_exception());
      return nullptr;
    }
  }

  void finished() noexcept override {
    if (failure_ != nullptr || promise().has_panic()) [[unlikely]]
      return finished_badly();
    if constexpr (std::is_void_v<T>) {
      drop_call();
      on_end_(SpawnEnd<T>{Result<T>(), nullptr});
    } else {
      SpawnEnd<T> end{promise().take(), nullptr};
      drop_call();
      on_end_(std::move(end));
    }
  }
  [[gnu::noinline]] void finished_badly() noexcept {
    SpawnEnd<T> end;
    if (failure_ == nullptr) {
      end.panic = promise().panic();
    } else if (failure_->error) {
      end.result.emplace(std::unexpected<Error>(*std::move(failure_->error)));
    } else {
      end.panic = std::move(failure_->panic);
    }
    drop_call();
    on_end_(std::move(end));
  }

  Promise<T>& promise() { return static_cast<Promise<T>&>(*root_); }
  // The root frame and the call may refer to the frame that is waiting for this task.
  void drop_call() noexcept {
    destroy_root();
    call_.~Call();
  }

  struct Call {
    explicit Call(F callable, Args... values) : function(std::move(callable)), args(std::move(values)...) {}
    [[no_unique_address]] F function;
    [[no_unique_address]] std::tuple<Args...> args;
  };

  [[no_unique_address]] OnEnd on_end_;
  union {
    Call call_;
  };
};

/// The worker of this thread, which must have one.
inline Worker& spawning_worker() {
  Worker* worker = Worker::current();
  SKERRY_CHECK(worker != nullptr, "go() was called outside a task; on another thread, use Service::submit()");
  return *worker;
}

/// Starts f(args...) on the worker as a child of `scope` (if null, only runtime shutdown cancels it), and calls
/// on_end(SpawnEnd<T>) on that worker when it ends. on_end must not throw. Trace and baggage are inherited. Returns the
/// fiber, which lives until on_end returns.
template <class OnEnd, class F, class... Args>
Fiber* spawn_on(Worker& worker, ScopeNode* scope, SpawnLabel label, OnEnd on_end, F&& f, Args&&... args) {
  using T = TaskValue<F, Args...>;
  auto* fiber = new SpawnedFiber<T, OnEnd, std::decay_t<F>, std::decay_t<Args>...>(
      worker, scope, label, std::move(on_end), std::forward<F>(f), std::forward<Args>(args)...);
  if (const Worker* here = Worker::current(); here != nullptr && here->fiber() != nullptr) {
    fiber->values.inherit(here->fiber()->values);
  }
  worker.start(*fiber);
  return fiber;
}

}  // namespace skerry::internal
