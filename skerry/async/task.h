// SPDX-License-Identifier: Apache-2.0
//
// Task<T> is a coroutine that returns a T or fails with an Error. It is lazy: nothing runs until it is awaited.
// `co_await` propagates errors: awaiting a task or a Result returns the value or ends the awaiting task with the same
// error, as if every call were followed by Go's `if err != nil { return err }`. No exception is thrown.
//
//   Task<User> load(std::string id) {
//     Row row = co_await database.one(id);            // a failure ends load() with the same error
//     if (row.deleted) co_return Error::not_found("no user {}", id);
//     Result<Avatar> avatar = co_await avatars.get(id).result();   // handle the error here instead
//     co_return User(row, avatar ? *avatar : Avatar());
//   }
//
// `co_await Error::...` fails any task, and is the form to use in a Task<>, which cannot co_return an error. On
// failure, the frames between the error and its receiver are destroyed, innermost first, before the receiver resumes. A
// cancelled task ends at its current or next suspension; `.result()` does not intercept the caller's own cancellation.
// An exception that escapes a task is a panic and is rethrown in the awaiting task.
//
// Take parameters by value: a stored task outlives the temporaries that its reference parameters are bound to. The
// CMake function skerry_check_lifetimes(TARGET) makes clang report that mistake (docs/build/coroutine-mistakes.md).
//
// If the compiler says that a promise has no member named 'return_value', a Task<> has tried to co_return an error. No
// compiler notices a task that is stored in a variable and never awaited.
#pragma once

#include <coroutine>
#include <exception>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "skerry/async/internal/foreign_awaiter.h"
#include "skerry/async/internal/lifetime.h"
#include "skerry/async/internal/promise.h"
#include "skerry/async/internal/task_outcome.h"
#include "skerry/base/check.h"
#include "skerry/base/result.h"

/// Put this before a function whose returned Task does not refer to the function's reference arguments, to exempt its
/// callers from skerry_check_lifetimes.
#if defined(SKERRY_CHECK_LIFETIMES)
#define SKERRY_COPIES_ARGUMENTS [[clang::coro_disable_lifetimebound]]
#else
#define SKERRY_COPIES_ARGUMENTS
#endif

namespace skerry {

template <class T>
class Task;

namespace internal {

template <class T>
inline constexpr bool kIsResult = false;
template <class T>
inline constexpr bool kIsResult<Result<T>> = true;

template <class T>
inline constexpr bool kIsTask = false;
template <class T>
inline constexpr bool kIsTask<Task<T>> = true;

struct Unit {};
template <class T>
using Stored = std::conditional_t<std::is_void_v<T>, Unit, T>;

template <class T, Delivery kDelivery>
class TaskAwaiter;

struct ErrorAwaiter {
  Error error;
  bool await_ready() const noexcept { return false; }
  template <class P>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<P> frame) noexcept {
    return end_with_error(&frame.promise(), std::move(error), false);
  }
  void await_resume() const noexcept {}
};

template <class T>
struct ResultAwaiter {
  Result<T> result;
  bool await_ready() const noexcept { return result.has_value(); }
  template <class P>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<P> frame) noexcept {
    return end_with_error(&frame.promise(), std::move(result).error(), false);
  }
  T await_resume() {
    if constexpr (!std::is_void_v<T>) return *std::move(result);
  }
};

template <class T>
class Promise;

/// Owns the frame of a task.
template <class T>
struct OwnedFrame {
  explicit OwnedFrame(std::coroutine_handle<Promise<T>> handle = nullptr) noexcept : frame(handle) {}
  OwnedFrame(OwnedFrame&& other) noexcept : frame(std::exchange(other.frame, nullptr)) {}
  OwnedFrame& operator=(OwnedFrame&&) = delete;
  ~OwnedFrame() {
    if (frame) frame.destroy();
  }
  std::coroutine_handle<Promise<T>> frame;
};

/// The outcome of a task: a value, which stays in its frame, or an error. `co_return` of a TaskEnd ends another task
/// with the same outcome without moving the value.
template <class T>
struct TaskEnd {
  OwnedFrame<T> task;
  std::optional<Error> error;
};

/// The part of a Task<T>'s promise that stores its outcome.
template <class T>
class PromiseOutcome : public PromiseBase {
 public:
  struct FinalAwaiter {
    bool await_ready() const noexcept { return false; }
    template <class P>
    std::coroutine_handle<> await_suspend(std::coroutine_handle<P> frame) noexcept {
      PromiseOutcome& promise = frame.promise();
      if (promise.outcome_.error() != nullptr) [[unlikely]]
        return promise.end_with_outcome();
      PromiseBase* parent = promise.continuation->parent;
      return parent != nullptr ? transfer_to(parent->handle()) : std::noop_coroutine();
    }
    void await_resume() const noexcept {}
  };

  std::suspend_always initial_suspend() const noexcept { return {}; }
  FinalAwaiter final_suspend() const noexcept { return {}; }
  [[gnu::cold]] void unhandled_exception() noexcept { outcome_.set_panic(leaving_panic(*this)); }

  /// Moves the value out, or rethrows a panic. The coroutine must have finished without an error.
  Stored<T> take() {
    if (has_panic()) [[unlikely]]
      std::rethrow_exception(panic());
    return std::move(value());
  }
  /// Returns a reference to the value, which must exist.
  Stored<T>& value() {
    if (Stored<T>* value = outcome_.value()) [[likely]]
      return *value;
    return outcome_.task()->frame.promise().value();
  }
  bool has_panic() const { return outcome_.panic() != nullptr; }
  /// Null if there was no panic.
  std::exception_ptr panic() const { return has_panic() ? *outcome_.panic() : nullptr; }

  template <class U>
  Awaited<TaskAwaiter<U, Delivery::kPropagate>> await_transform(Task<U>&& task) noexcept;
  template <class U>
  Awaited<TaskAwaiter<U, Delivery::kPropagate>> await_transform(Task<U>& task) noexcept;
  template <class U>
  Awaited<ResultAwaiter<U>> await_transform(Result<U> result) noexcept {
    return Awaited<ResultAwaiter<U>>{std::move(result)};
  }
  ErrorAwaiter await_transform(Error error) noexcept { return {std::move(error)}; }
  template <class Awaiter>
    requires requires(Awaiter& awaiter) { awaiter.await_ready(); }
  decltype(auto) await_transform(Awaiter&& awaiter) noexcept {
    if constexpr (OwnAwaiter<std::remove_cvref_t<Awaiter>>) {
      return static_cast<Awaited<Awaiter&&>>(std::forward<Awaiter>(awaiter));
    } else {
      return Awaited<ForeignAwaiter<std::remove_reference_t<Awaiter>>>(awaiter);
    }
  }

 protected:
  TaskOutcome<Stored<T>, OwnedFrame<T>> outcome_;

 private:
  [[gnu::noinline]] std::coroutine_handle<> end_with_outcome() noexcept {
    return end_with_error(this, std::move(*outcome_.error()), false);
  }
};

/// A Result whose value or error a Task<T> passes on. Converted to bool, it would turn `false` into `true`.
template <class R, class T>
concept PassedOnResult =
    std::is_same_v<std::remove_cvref_t<R>, Result<T>> &&
    (!std::is_constructible_v<T, R&&> || std::is_same_v<T, bool> || std::is_same_v<T, std::optional<bool>>);

template <class T>
class Promise final : public PromiseOutcome<T> {
 public:
  Task<T> get_return_object() noexcept;
  template <class U = T>
    requires(std::is_constructible_v<T, U &&> && !PassedOnResult<U, T>)
  void return_value(U&& value) {
    this->outcome_.set_value(std::forward<U>(value));
  }
  [[gnu::noinline]] void return_value(Error error) noexcept { this->outcome_.set_error(std::move(error)); }
  template <PassedOnResult<T> R>
  void return_value(R&& result) {
    if (!result.has_value()) return this->outcome_.set_error(Error(std::forward<R>(result).error()));
    this->outcome_.set_value(*std::forward<R>(result));
  }
  void return_value(TaskEnd<T>& end) noexcept {
    if (end.error) [[unlikely]]
      return return_value(std::move(*end.error));
    this->outcome_.set_task(std::move(end.task));
  }
};

template <>
class Promise<void> final : public PromiseOutcome<void> {
 public:
  Task<void> get_return_object() noexcept;
  void return_void() noexcept { outcome_.set_value(); }
};

}  // namespace internal

/// A lazy coroutine that can be awaited once. Move-only. Destroying a task that was never awaited destroys its
/// arguments and runs nothing.
template <class T = void>
class [[nodiscard, gnu::warn_unused]] SKERRY_TASK_LIFETIME Task {
  static_assert(!internal::kIsResult<T>, "a Task can already fail: write Task<T>, not Task<Result<T>>");
  static_assert(!std::is_same_v<T, Error>, "a Task can already fail: write Task<>, not Task<Error>");
  static_assert(!std::is_reference_v<T>, "a task owns its result: return a value or a pointer");

 public:
  using promise_type = internal::Promise<T>;
  using value_type = T;
  using Handle = std::coroutine_handle<promise_type>;

  Task(Task&& other) noexcept : frame_(std::exchange(other.frame_, nullptr)) {}
  Task& operator=(Task&& other) noexcept {
    if (this != &other) {
      if (frame_) frame_.destroy();
      frame_ = std::exchange(other.frame_, nullptr);
    }
    return *this;
  }
  ~Task() {
    if (frame_) frame_.destroy();
  }

  /// `co_await task.result()` consumes the task and returns its value or error as a Result<T>, instead of propagating
  /// the error. If the awaiting task itself is cancelled, it still ends.
  internal::TaskAwaiter<T, internal::Delivery::kResult> result() noexcept;

  /// Releases ownership of the frame. For use by the runtime.
  Handle release() noexcept { return std::exchange(frame_, nullptr); }
  /// False after the task was awaited or moved from.
  explicit operator bool() const noexcept { return frame_ != nullptr; }

 private:
  friend promise_type;
  explicit Task(Handle frame) noexcept : frame_(frame) {}

  Handle frame_;
};

namespace internal {

/// A child's value or error, and whether cancellation caused the error.
template <class T>
struct Outcome {
  Result<T> result;
  bool by_cancellation = false;
};

/// The base of task awaiters, which own the awaited frame.
template <class T>
class OwnedTask : public Continuation {
 public:
  OwnedTask(Delivery delivery, typename Task<T>::Handle child) noexcept : Continuation(delivery), child_(child) {
    SKERRY_CHECK(child_, "the task was already awaited or moved from");
  }

  bool await_ready() const noexcept { return false; }
  template <class P>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<P> frame) noexcept {
    parent = &frame.promise();
    child_.promise().continuation = this;
    return transfer_to(child_);
  }

 protected:
  ~OwnedTask() {
    if (child_) child_.destroy();
  }

  typename Task<T>::Handle child_;
};

template <class T, Delivery kDelivery>
class [[nodiscard]] TaskAwaiter final : public OwnedTask<T> {
 public:
  explicit TaskAwaiter(typename Task<T>::Handle child) noexcept : OwnedTask<T>(kDelivery, child) {}

  auto await_resume() {
    if constexpr (kDelivery == Delivery::kPropagate) {
      return take_value();
    } else if constexpr (kDelivery == Delivery::kResult) {
      return std::move(outcome()).result;
    } else {
      return outcome();
    }
  }

  void drop_child() noexcept override {
    if constexpr (kDelivery != Delivery::kScope) std::exchange(this->child_, nullptr).destroy();
  }
  void deliver(Error&& error, bool by_cancellation) noexcept override {
    if constexpr (kLooks) failure_.emplace(Failure{std::move(error), by_cancellation});
  }

 private:
  static constexpr bool kLooks = kDelivery != Delivery::kPropagate;
  struct Failure {
    Error error;
    bool by_cancellation;
  };

  // Destroys the child's frame, releasing its resources, before the awaiting frame continues.
  T take_value() {
    struct Drop {
      TaskAwaiter* self;
      ~Drop() { self->drop_child(); }
    } drop{this};
    if constexpr (std::is_void_v<T>) {
      this->child_.promise().take();
    } else {
      return this->child_.promise().take();
    }
  }
  Outcome<T> outcome() {
    if (failure_) return {std::unexpected<Error>(std::move(failure_->error)), failure_->by_cancellation};
    if constexpr (std::is_void_v<T>) {
      take_value();
      return {};
    } else {
      return {take_value()};
    }
  }

  [[no_unique_address]] std::conditional_t<kLooks, std::optional<Failure>, Unit> failure_;
};

template <class T>
template <class U>
Awaited<TaskAwaiter<U, Delivery::kPropagate>> PromiseOutcome<T>::await_transform(Task<U>&& task) noexcept {
  return Awaited<TaskAwaiter<U, Delivery::kPropagate>>(task.release());
}
template <class T>
template <class U>
Awaited<TaskAwaiter<U, Delivery::kPropagate>> PromiseOutcome<T>::await_transform(Task<U>& task) noexcept {
  return Awaited<TaskAwaiter<U, Delivery::kPropagate>>(task.release());
}

template <class T>
Task<T> Promise<T>::get_return_object() noexcept {
  return Task<T>(std::coroutine_handle<Promise>::from_promise(*this));
}
inline Task<void> Promise<void>::get_return_object() noexcept {
  return Task<void>(std::coroutine_handle<Promise>::from_promise(*this));
}

/// Awaits a task and intercepts every failure, including cancellation. For with_timeout and similar wrappers.
template <class T>
TaskAwaiter<T, Delivery::kBoundary> at_boundary(Task<T> task) noexcept {
  return TaskAwaiter<T, Delivery::kBoundary>(task.release());
}

}  // namespace internal

template <class T>
internal::TaskAwaiter<T, internal::Delivery::kResult> Task<T>::result() noexcept {
  return internal::TaskAwaiter<T, internal::Delivery::kResult>(release());
}

}  // namespace skerry
