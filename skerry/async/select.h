// SPDX-License-Identifier: Apache-2.0
//
// select waits for the first of several sends, receives and timers, like Go's select, and returns the index of the
// chosen case. It chooses atomically and at random among the ready cases. All values to send are evaluated first,
// whichever case is chosen.
//
//   std::optional<Order> order;
//   switch (co_await select(orders.on_receive(order), done.on_send(true), after(1s))) {
//     case 0: if (order) handle(*order); break;      // nullopt: the channel is closed
//     case 1: break;
//     case 2: co_await Error::deadline_exceeded("no order within a second");
//   }
//
// With an otherwise() case it never waits. A case on a nil channel is never chosen. Cancellation ends the task, unless
// there is an on_cancel() case.
#pragma once

#include <array>
#include <chrono>
#include <concepts>
#include <tuple>
#include <utility>
#include <vector>

#include "skerry/async/channel.h"

namespace skerry {

namespace internal {

template <class... Cases>
class [[nodiscard("has no effect unless awaited: co_await select(...)")]] SelectAwaiter {
  static_assert(sizeof...(Cases) <= SelectWait::kMaxCases, "select accepts at most 64 cases");
  static_assert((0 + ... + std::same_as<Cases, DefaultCase>) <= 1, "select accepts at most one otherwise()");

 public:
  explicit SelectAwaiter(Cases... cases)
      : cases_(std::move(cases)...),
        pointers_(std::apply([](auto&... c) { return std::array<SelectCase*, sizeof...(Cases)>{&c...}; }, cases_)),
        wait_(pointers_, (std::same_as<Cases, DefaultCase> || ...)) {}
  SelectAwaiter(SelectAwaiter&& other) noexcept : SelectAwaiter(other, std::index_sequence_for<Cases...>()) {}
  SelectAwaiter& operator=(const SelectAwaiter&) = delete;

  using WakesFiber = void;
  bool await_ready() const noexcept { return false; }
  template <class P>
  bool await_suspend(std::coroutine_handle<P> frame) {
    return wait_.suspend(&frame.promise());
  }
  std::size_t await_resume() { return wait_.finish(); }

 private:
  template <std::size_t... kIndex>
  SelectAwaiter([[maybe_unused]] SelectAwaiter& other, std::index_sequence<kIndex...>)
      : SelectAwaiter(std::move(std::get<kIndex>(other.cases_))...) {}

  std::tuple<Cases...> cases_;
  std::array<SelectCase*, sizeof...(Cases)> pointers_;
  SelectWait wait_;
};

/// A select case: channel.on_send(value), channel.on_receive(slot), after(duration), on_cancel() or otherwise(). An
/// awaitable such as channel.receive() is not a case.
template <class T>
concept CaseOfSelect = std::derived_from<T, SelectCase>;

}  // namespace internal

/// A case that is ready `duration` from now.
inline internal::TimerCase after(std::chrono::nanoseconds duration) {
  return internal::TimerCase(internal::deadline_after(duration));
}
/// A case that is ready when the running task is cancelled or past its deadline, like Go's `<-ctx.Done()`. The task
/// continues and can clean up; its next wait ends it, unless that wait is shielded (skerry/async/timeout.h).
inline internal::CancellationCase on_cancel() { return {}; }
/// The default case: chosen when no other is ready.
inline internal::DefaultCase otherwise() { return {}; }

/// `co_await select(...)` completes exactly one of up to 64 cases and returns its index. The cases are
/// Channel::on_send, Channel::on_receive, after, on_cancel and otherwise.
template <internal::CaseOfSelect... Cases>
internal::SelectAwaiter<Cases...> select(Cases... cases) {
  return internal::SelectAwaiter<Cases...>(std::move(cases)...);
}

}  // namespace skerry
