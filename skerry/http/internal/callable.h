// SPDX-License-Identifier: Apache-2.0
//
// Compile-time inspection of the functions that users pass as handlers and middleware, so that a wrong one produces a
// single static_assert message. skerry/http/routes_misuse.cc tests the messages.
#pragma once

#include <functional>
#include <type_traits>
#include <utility>

namespace skerry::http::internal {

/// Always false. The condition of a static_assert in a branch that only a wrong F reaches.
template <class F>
inline constexpr bool kIsAccepted = false;

/// std::function<R(A...)> with the signature of F.
template <class F>
using FunctionOf = decltype(std::function(std::declval<F>()));

/// A function pointer, or a class with one call operator that is not a template.
template <class F>
concept HasSignature = requires { typename FunctionOf<F>; };

/// Appears convertible to std::function, but the conversion does not compile.
template <class F>
concept MoveOnlyFunction = HasSignature<F> && !std::is_copy_constructible_v<std::decay_t<F>>;

/// Whether the std::function type `Function` can hold F.
template <class F, class Function>
concept StorableAs = std::is_convertible_v<F, Function> && !MoveOnlyFunction<F>;

template <class F>
void reject_move_only() {
  static_assert(kIsAccepted<F>,
                "handlers and middleware must be copyable: capture by reference or use std::shared_ptr");
}

}  // namespace skerry::http::internal
