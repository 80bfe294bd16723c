// SPDX-License-Identifier: Apache-2.0
//
// Structured concurrency. A Scope exists only inside `co_await with_scope(body)`, which waits for all children however
// the body ends: with a value, an error, a panic or by cancellation. Children can therefore refer to the enclosing
// frame, and no task is left running unnoticed.
//
//   co_await with_scope([&](Scope& scope) -> Task<> {
//     scope.go([&]() -> Task<> { left = co_await load(a); });
//     scope.go([&]() -> Task<> { right = co_await load(b); });
//     co_return;
//   });
//
// The first failure of a child or the body cancels everything else in the scope, and with_scope fails with it. Children
// may refer to the frame that calls with_scope and to the body's captures and parameters. The body's local variables
// are destroyed before the children are joined, so declare shared variables outside it.
#pragma once

#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "skerry/async/runtime.h"
#include "skerry/async/timeout.h"

namespace skerry {

namespace internal {

/// The shared state of one scope, in the frame of with_scope.
class ScopeState : public ScopeNode {
 public:
  ScopeState() : ScopeNode(*Fiber::current()) {}

  bool cancelled() const { return state() != CancelState::kLive; }
  /// Records the first failure and cancels the scope. Called on any worker, before the failing child ends.
  void fail_with(std::optional<Error> error, std::exception_ptr panic);

  /// Rethrows the panic that ended the scope, if any, and passes its origin to the running task.
  void rethrow_panic();
  std::optional<Error>& error() { return error_; }

  /// `co_await state.join()` waits for all children, even if the waiting task is cancelled.
  class Join final : public Wait {
   public:
    explicit Join(ScopeState& state) : Wait("children of a scope"), state_(state) {}
    bool await_ready() const noexcept { return false; }
    template <class P>
    bool await_suspend(std::coroutine_handle<P> frame) noexcept {
      return suspend(&frame.promise());
    }
    void await_resume() noexcept;
    bool cancel() noexcept override { return false; }

   private:
    bool suspend(PromiseBase* frame) noexcept;
    ScopeState& state_;
  };
  Join join() { return Join(*this); }

 private:
  bool failed_ = false;
  std::exception_ptr panic_;
  std::shared_ptr<const PanicOrigin> panic_origin_;
  std::optional<Error> error_;
};

/// Receives a child's outcome before the scope can end.
template <class T>
struct ChildEnd {
  void operator()(SpawnEnd<T>&& end) const noexcept {
    if (end.panic || !*end.result) [[unlikely]]
      fail(std::move(end));
  }
  [[gnu::noinline]] static void fail(SpawnEnd<T>&& end) noexcept {
    auto& scope = static_cast<ScopeState&>(*Fiber::current()->scope());
    if (end.panic) {
      scope.fail_with(std::nullopt, std::move(end.panic));
    } else {
      scope.fail_with(std::move(*end.result).error(), nullptr);
    }
  }
};

}  // namespace internal

/// Starts and cancels child tasks. Valid only in the body of with_scope and in its children.
class Scope {
 public:
  explicit Scope(internal::ScopeState& state) : state_(state) {}
  Scope(const Scope&) = delete;
  Scope& operator=(const Scope&) = delete;

  /// Starts f(args...), which returns a Task, as a child on this worker. Its value is discarded.
  template <class F, class... Args>
    requires internal::TaskFunction<F, Args...>
  [[gnu::noinline]] void go(F&& f, Args&&... args) {
    spawn(internal::spawning_worker(), __builtin_return_address(0), std::forward<F>(f), std::forward<Args>(args)...);
  }
  /// `go` on the given worker. Everything the child refers to must be safe to use from that thread.
  template <class F, class... Args>
    requires internal::TaskFunction<F, Args...>
  [[gnu::noinline]] void go_on(Worker& worker, F&& f, Args&&... args) {
    spawn(worker, __builtin_return_address(0), std::forward<F>(f), std::forward<Args>(args)...);
  }
  /// Cancels the body and all children. with_scope then fails with CANCELLED, unless something failed earlier.
  void cancel() { state_.cancel(internal::CancelState::kCancelled); }

 private:
  template <class F, class... Args>
  void spawn(Worker& worker, const void* code, F&& f, Args&&... args) {
    using T = internal::TaskValue<F, Args...>;
    internal::spawn_on(worker, &state_, {"scope", code}, internal::ChildEnd<T>(), std::forward<F>(f),
                       std::forward<Args>(args)...);
  }

  internal::ScopeState& state_;
};

/// Runs body(scope), which returns a Task<T>, waits for the children and returns the body's value. A child's panic
/// cancels the others and is rethrown in the caller, even if another child had already failed with an error.
template <class F>
auto with_scope(F body) -> Task<typename std::invoke_result_t<F&, Scope&>::value_type> {
  using T = typename std::invoke_result_t<F&, Scope&>::value_type;
  internal::ScopeState state;
  Scope scope(state);
  std::optional<internal::Outcome<T>> outcome;
  // Keeps the body's frame alive until all children have ended.
  std::optional<internal::TaskAwaiter<T, internal::Delivery::kScope>> running;
  try {
    running.emplace(body(scope).release());
    internal::Outcome<T> ended = co_await *running;
    outcome.emplace(std::move(ended));
    if (!outcome->result && !outcome->by_cancellation) state.fail_with(outcome->result.error(), nullptr);
  } catch (...) {
    state.fail_with(std::nullopt, std::current_exception());
  }
  co_await state.join();
  running.reset();
  state.leave();
  // A concurrent cancellation must not hide a bug.
  state.rethrow_panic();
  co_await internal::EndIfCancelled();
  if (state.error()) co_await std::move(*state.error());
  if (state.cancelled()) co_await Error::cancelled("the scope was cancelled");
  if constexpr (std::is_void_v<T>) {
    co_await std::move(outcome->result);
  } else {
    co_return co_await std::move(outcome->result);
  }
}

/// Runs the tasks concurrently on this worker and returns their values in order. The first failure cancels the others
/// and is propagated once all have ended.
template <class T>
  requires(!std::is_void_v<T>)
Task<std::vector<T>> all(std::vector<Task<T>> tasks) {
  std::vector<std::optional<T>> values(tasks.size());
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (std::size_t i = 0; i < tasks.size(); ++i) {
      scope.go([&values, i](Task<T> task) -> Task<> { values[i].emplace(co_await std::move(task)); },
               std::move(tasks[i]));
    }
    co_return;
  });
  std::vector<T> gathered;
  gathered.reserve(values.size());
  for (std::optional<T>& value : values) gathered.push_back(std::move(*value));
  co_return gathered;
}

/// `all` for tasks of different types. Returns a tuple.
template <class... T>
  requires(!std::is_void_v<T> && ...)
Task<std::tuple<T...>> all(Task<T>... tasks) {
  std::tuple<std::optional<T>...> values;
  std::tuple<Task<T>...> pending(std::move(tasks)...);
  co_await with_scope([&](Scope& scope) -> Task<> {
    [&]<std::size_t... I>(std::index_sequence<I...>) {
      (scope.go([slot = &std::get<I>(values)](Task<T> task) -> Task<> { slot->emplace(co_await std::move(task)); },
                std::move(std::get<I>(pending))),
       ...);
    }(std::index_sequence_for<T...>());
    co_return;
  });
  co_return std::apply([](auto&... value) { return std::tuple<T...>(std::move(*value)...); }, values);
}

}  // namespace skerry
