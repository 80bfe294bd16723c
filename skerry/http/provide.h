// SPDX-License-Identifier: Apache-2.0
//
// Typed values from middleware, such as the tenant or the caller's account. A value is found by its type, so give each
// a struct of its own. A route that takes a value which none of its middleware provides is refused when it is added.
//
//   app.use(http::provide([](http::Request& request) -> Task<Tenant> { co_return Tenant{request.authority}; }));
//   app.get("/tenant", [](http::FromMiddleware<Tenant> tenant) -> Task<Tenant> { co_return *tenant; });
#pragma once

#include <typeinfo>
#include <utility>

#include "skerry/http/middleware.h"
#include "skerry/http/typed.h"

namespace skerry::http {

/// A handler parameter with a copy of the attached T. If the middleware attached none, the request fails with 500,
/// unless the parameter is a std::optional of this type.
template <class T>
struct FromMiddleware : internal::Taken<T> {
  using internal::Taken<T>::Taken;

  static Result<T> take(const Request& request) {
    if (const T* value = request.attached<T>()) return *value;
    return fail(Error::internal("the middleware of {} attached no value for a FromMiddleware parameter", request.route)
                    .as_server_fault());
  }
  static Result<std::optional<FromMiddleware>> take_optional(const Request& request) {
    if (const T* value = request.attached<T>()) return FromMiddleware(*value);
    return std::nullopt;
  }
  static void describe_route(internal::RouteSignature& signature, bool is_required = true) {
    if (is_required) signature.require_value(typeid(T));
  }
};

/// Declares that `middleware` calls Request::attach with a T.
template <class T>
Middleware attaches(Middleware middleware) {
  if (!middleware) return middleware;
  return internal::with_description(
      std::move(middleware), [](internal::RouteSignature& signature) { signature.provided.emplace_back(typeid(T)); });
}

namespace internal {

template <class A>
struct ProviderArgument : Argument<A> {};
template <>
struct ProviderArgument<Request> : Argument<Request> {
  Request& give(Request& request) { return request; }
};

template <class... A, class F, std::size_t... I>
Task<Response> run_provider(const F* function, Request request, Next next, std::index_sequence<I...>) {
  [[maybe_unused]] static constexpr auto kOrder = kTakingOrder<A...>;
  [[maybe_unused]] std::tuple<ProviderArgument<A>...> arguments;
  (std::get<kOrder[I]>(arguments).put(co_await std::get<kOrder[I]>(arguments).take(request, false)), ...);
  request.attach(co_await (*function)(std::get<I>(arguments).give(request)...));
  co_return co_await next(std::move(request));
}

template <class F, class R, class... A>
Middleware make_provider(F function, std::type_identity<std::function<R(A...)>>) {
  if constexpr ((std::is_same_v<A, Request> || ...)) {
    static_assert(kIsAccepted<F>, "the handler still needs the request: take it as http::Request&");
  } else if constexpr (!skerry::internal::kIsTask<R> && !skerry::internal::kIsResult<R>) {
    static_assert(kIsAccepted<F>, "the function of http::provide must return Task<T> or Result<T>");
  } else {
    return with_description(
        [function = std::move(function)](Request&& request, Next next) {
          return run_provider<std::remove_cvref_t<A>...>(&function, std::move(request), next,
                                                         std::index_sequence_for<A...>());
        },
        [](RouteSignature& signature) {
          (note_parameter(signature, static_cast<const std::remove_cvref_t<A>*>(nullptr)), ...);
          signature.provided.emplace_back(typeid(typename R::value_type));
        });
  }
  std::unreachable();
}

}  // namespace internal

/// Returns middleware that calls `function` once for each request and attaches its value, or fails the request with its
/// error. `function` returns Task<T> or Result<T>, and must be thread-safe. It takes the parameters of a typed handler,
/// except that it takes the request as Request&.
template <class F>
Middleware provide(F function) {
  return internal::make_provider(std::move(function), std::type_identity<internal::FunctionOf<F>>());
}

}  // namespace skerry::http
