// SPDX-License-Identifier: Apache-2.0
//
// call_through runs a call through several resilience policies, listed from outermost to innermost.
//
//   User user = co_await call_through(retry({.attempts = 4}), breaker, bulkhead, timeout(200ms),
//                                     [&] { return users.GetUser(request); });
//
// Here each attempt checks the circuit breaker, waits for a bulkhead slot, and then has 200 ms. A policy is any
// callable that takes a Task-returning function and returns the same kind of Task. retry(), hedge() and timeout()
// create policies. CircuitBreaker, Bulkhead and RateLimit are policies, and so is a lambda such as `[&](auto f) {
// count.increment(); return f(); }`.
#pragma once

#include <chrono>
#include <tuple>
#include <type_traits>
#include <utility>

#include "skerry/async/timeout.h"

namespace skerry {

namespace internal {

template <class F>
auto call_inwards(F& f) {
  return f();
}
template <class Policy, class... Inner>
auto call_inwards(Policy& policy, Inner&... inner) {
  return policy([&inner...] { return call_inwards(inner...); });
}

template <class... Layers>
using LayeredTask = decltype(call_inwards(std::declval<std::remove_reference_t<Layers>&>()...));

// Owns the layers that are not references.
template <class... Layers>
LayeredTask<Layers...> call_layers(std::tuple<Layers...> layers) {
  co_return co_await std::apply([](auto&... layer) { return call_inwards(layer...); }, layers);
}

template <class F>
std::invoke_result_t<F&> call_within(std::chrono::nanoseconds limit, F f) {
  co_return co_await with_timeout(limit, f());
}

}  // namespace internal

/// Calls the last argument through the policies before it. Lvalue arguments must outlive the task; the task owns the
/// others.
template <class... Layers>
SKERRY_COPIES_ARGUMENTS internal::LayeredTask<Layers...> call_through(Layers&&... layers) {
  return internal::call_layers<Layers...>({std::forward<Layers>(layers)...});
}

/// Returns a policy that applies with_timeout().
inline auto timeout(std::chrono::nanoseconds limit) {
  return [limit](auto f) { return internal::call_within(limit, std::move(f)); };
}

}  // namespace skerry
