// SPDX-License-Identifier: Apache-2.0
//
// with: clean-up that has to wait. A destructor cannot await; `with` closes its resource on every way out of the body.
//
//   Row row = co_await with(co_await pool.open(), [&](Session& session) -> Task<Row> { return session.one(id); });
//
// The resource's `close()`, a Task<>, runs after the body's frame is gone, whether the body ended with a value, an
// error, a panic or by cancellation. It is shielded from the caller's cancellation and deadline, but cancelled after a
// limit of its own. How the whole ends: with the body's panic, else with a panic of close, else by the cancellation
// that ended the body, else with the body's error, else with the error of close, else with the body's value.
#pragma once

#include <chrono>
#include <concepts>
#include <exception>
#include <optional>
#include <type_traits>
#include <utility>

#include "skerry/async/finally.h"

namespace skerry {

/// How long `with` lets a close run, unless it is told otherwise, before it cancels it.
inline constexpr std::chrono::seconds kCloseLimit{10};

namespace internal {

template <class Resource, class F>
struct WithBody {
  static_assert(
      requires(Resource& resource) {
        { resource.close() } -> std::same_as<Task<>>;
      }, "with: the resource needs a member `Task<> close()`");
  static_assert(std::is_invocable_v<F&, Resource&>, "with: the body must take the resource by reference");
  using Type = std::invoke_result_t<F&, Resource&>;
  static_assert(requires { typename Type::promise_type; }, "with: the body must return a Task");
  using Value = typename Type::value_type;
};

}  // namespace internal

/// See the head of this file. Owns the resource and the body until it ends; the body's reference is valid until
/// close().
template <class Resource, class F>
auto with(Resource resource, F body, std::chrono::nanoseconds close_limit = kCloseLimit)
    -> Task<typename internal::WithBody<Resource, F>::Value> {
  co_return co_await finally([&] { return body(resource); }, [&] { return resource.close(); },
                             {.timeout = close_limit});
}

}  // namespace skerry
