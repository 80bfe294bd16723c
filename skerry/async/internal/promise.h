// SPDX-License-Identifier: Apache-2.0
//
// The part of a Task's promise that is independent of its result type: the link to its awaiter, frame allocation, and
// error propagation through the awaiting frames without exceptions.
#pragma once

#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <type_traits>
#include <utility>

#include "skerry/async/internal/frame_memory.h"
#include "skerry/base/error.h"

namespace skerry::internal {

class PromiseBase;

/// How a child's failure is delivered to the awaiting frame.
enum class Delivery : std::uint8_t {
  kPropagate,  // `co_await task`: the awaiting frame ends with the same error
  kResult,     // `co_await task.result()`: the frame gets the error, unless its own cancellation ended the child
  kBoundary,   // with_timeout and similar: the frame always gets the error
  kScope,      // with_scope: like kBoundary, but keeps the child's frame until the scope's children have ended
  kRoot,       // no awaiter: the fiber is done
};

/// Links a running frame to its awaiter. Lives in the awaiting frame (or in the fiber, for the root).
class Continuation {
 public:
  Continuation(Delivery delivery) : delivery_(delivery) {}
  Continuation(const Continuation&) = delete;
  Continuation& operator=(const Continuation&) = delete;

  Delivery delivery() const { return delivery_; }
  /// The awaiting frame; null for a root.
  PromiseBase* parent = nullptr;

  /// Destroys the child's frame, and with it everything the child still holds.
  virtual void drop_child() noexcept = 0;
  /// Stores the child's failure where the awaiting frame finds it. Not called for kPropagate.
  virtual void deliver(Error&& error, bool by_cancellation) noexcept = 0;

 protected:
  ~Continuation() = default;

 private:
  Delivery delivery_;
};

class PromiseBase {
 public:
  Continuation* continuation = nullptr;

  std::coroutine_handle<> handle() noexcept { return std::coroutine_handle<PromiseBase>::from_promise(*this); }
  /// For reports: an address in the coroutine's code. The frame layout that the compilers share starts with the resume
  /// and the destroy function. GCC clears the first before it calls unhandled_exception(); both have the same name.
  const void* code() noexcept {
    const auto* functions = static_cast<const void* const*>(handle().address());
    return functions[0] != nullptr ? functions[0] : functions[1];
  }

  static void* operator new(std::size_t size) { return allocate_frame(size); }
  static void operator delete(void* frame, std::size_t size) noexcept { free_frame(frame, size); }
};

/// The coroutine that the running fiber resumes once the current one has suspended; see transfer_to().
inline constinit thread_local std::coroutine_handle<> deferred_transfer;

/// Returns what await_suspend() must return to continue with `next` without growing the stack. Clang always makes a
/// tail call. GCC does not below -O2 or with sanitizers, so with GCC the fiber's loop always resumes `next`.
[[gnu::always_inline]] inline std::coroutine_handle<> transfer_to(std::coroutine_handle<> next) noexcept {
#if defined(__clang__)
  return next;
#else
  deferred_transfer = next;
  return std::noop_coroutine();
#endif
}

#if defined(__clang__) || __GNUC__ < 15
template <class Awaiter>
using Awaited = Awaiter;
#else
/// GCC crashes on `for (auto x : co_await f())` if await_suspend() returns a handle, since it keeps the temporaries of
/// a range alive. So the handle goes to the fiber's loop instead.
template <class Awaiter>
struct Awaited {
  template <class From>
  explicit Awaited(From&& from) noexcept : awaiter(std::forward<From>(from)) {}

  bool await_ready() { return awaiter.await_ready(); }
  template <class P>
  auto await_suspend(std::coroutine_handle<P> frame) {
    if constexpr (std::is_class_v<decltype(awaiter.await_suspend(frame))>) {
      const std::coroutine_handle<> next = awaiter.await_suspend(frame);
      if (!deferred_transfer) deferred_transfer = next;
    } else {
      return awaiter.await_suspend(frame);
    }
  }
  decltype(auto) await_resume() { return awaiter.await_resume(); }

  Awaiter awaiter;
};
#endif

/// Ends the frame of `promise` with `error`: iteratively destroys it and every propagating awaiter, innermost first,
/// then delivers the error to the first frame that handles it. Returns the coroutine to resume. The frame must be
/// suspended and must not be accessed afterwards.
std::coroutine_handle<> end_with_error(PromiseBase* promise, Error error, bool by_cancellation) noexcept;

/// Returns the exception escaping the frame of `promise` and records its origin; see diagnostics/panic_origin.h.
std::exception_ptr leaving_panic(PromiseBase& promise) noexcept;

}  // namespace skerry::internal
