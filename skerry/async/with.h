// SPDX-License-Identifier: Apache-2.0
//
// `with` closes a resource asynchronously, which a destructor cannot do, however its body ends.
//
//   Row row = co_await with(co_await pool.open(), [&](Session& session) -> Task<Row> { return session.one(id); });
//
// The resource's `Task<> close()` runs after the body's frame is destroyed, whether the body succeeded, failed,
// panicked or was cancelled. It is shielded from the caller's cancellation and deadline, but has its own timeout. The
// outcome is the first of these that applies: the body's panic, a panic in close(), the cancellation that ended the
// body, the body's error, the error from close(), the body's value. For other clean-up, see skerry/async/finally.h.
#pragma once

#include <chrono>
#include <concepts>
#include <exception>
#include <optional>
#include <type_traits>
#include <utility>

#include "skerry/async/finally.h"

namespace skerry {

/// The default time after which `with` cancels close().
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

/// Runs body(resource) and then resource.close(). The task owns both; the body's reference is valid until close().
template <class Resource, class F>
auto with(Resource resource, F body, std::chrono::nanoseconds close_limit = kCloseLimit)
    -> Task<typename internal::WithBody<Resource, F>::Value> {
  co_return co_await finally([&] { return body(resource); }, [&] { return resource.close(); },
                             {.timeout = close_limit});
}

}  // namespace skerry
