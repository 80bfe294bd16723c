// SPDX-License-Identifier: Apache-2.0
//
// Typed handlers: what a handler needs of a request are its parameters, and what it answers with is its result. Structs
// with a BOOST_DESCRIBE_STRUCT line are all that is needed (skerry/base/json.h):
//
//   struct UserPath { std::string id; };
//   struct OrderFilter { std::uint32_t limit = 20; std::optional<OrderState> state; };
//
//   app.get("/users/{id}/orders",
//           [&](http::FromPath<UserPath> path, http::FromQuery<OrderFilter> filter) -> Task<OrderPage> {
//             co_return co_await orders.page(path->id, filter->limit, filter->state);
//           });
//
// A request that does not fit is answered before the handler runs: 400 with the field and what is wrong with it
// ("limit: expected an integer, got \"x\""), 413 for too large a body, 415 for one of another type.
//
// A handler gives a Task of: a Response; a described struct, a vector or a map, which is answered as JSON; or nothing,
// which is answered with 204. Handlers that take the whole Request get the same by the functions below.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "skerry/base/json.h"
#include "skerry/http/internal/callable.h"
#include "skerry/http/internal/parameters.h"
#include "skerry/http/message.h"
#include "skerry/http/uri.h"

namespace skerry::http {

class WebSocket;

/// The largest body that becomes a struct, unless told otherwise.
inline constexpr std::size_t kMaxBoundBodyBytes = 1 << 20;

/// The variables of the route. A field that the route has no variable for is a bug: INTERNAL.
template <class T>
Result<T> parse_path(const Request& request);

/// The parameters of the query; unknown ones are ignored. A vector takes all values of its name.
template <class T>
Result<T> parse_query(const Request& request);

/// The body of type application/json, or any +json. The type is required: a page of another site can send others
/// without being asked (RFC 6454's simple requests).
template <class T>
Task<T> read_json(Request& request, std::size_t max_bytes = kMaxBoundBodyBytes);

/// The body of a form: application/x-www-form-urlencoded, or multipart/form-data without files. For these see
/// skerry/http/multipart.h.
template <class T>
Task<T> read_form(Request& request, std::size_t max_bytes = kMaxBoundBodyBytes);

/// A described struct, a vector or a map as a response.
template <class T>
concept JsonContent =
    skerry::internal::DescribedStruct<T> || skerry::internal::kIsVector<T> || skerry::internal::kIsStringMap<T>;
template <JsonContent T>
Response json(const T& content, int status = 200) {
  return json(to_json(content), status);
}

namespace internal {

template <class T>
class Taken {
 public:
  explicit Taken(T value) : value_(std::move(value)) {}
  const T& operator*() const& { return value_; }
  T& operator*() & { return value_; }
  T&& operator*() && { return std::move(value_); }
  const T* operator->() const { return &value_; }
  T* operator->() { return &value_; }

 private:
  T value_;
};

}  // namespace internal

// What a handler takes as its parameters, in any order, with or without the Request itself, whose body is empty then
// when another parameter has read it. Each is used like a pointer to the struct.

template <class T>
struct FromPath : internal::Taken<T> {
  using internal::Taken<T>::Taken;
  static Result<T> take(const Request& request) { return parse_path<T>(request); }
};
template <class T>
struct FromQuery : internal::Taken<T> {
  using internal::Taken<T>::Taken;
  static Result<T> take(const Request& request) { return parse_query<T>(request); }
};
template <class T>
struct FromJson : internal::Taken<T> {
  using internal::Taken<T>::Taken;
  static Task<T> take(Request& request) { return read_json<T>(request); }
};
template <class T>
struct FromForm : internal::Taken<T> {
  using internal::Taken<T>::Taken;
  static Task<T> take(Request& request) { return read_form<T>(request); }
};

namespace internal {

/// Fails where the route has no variable for a field that needs one.
Result<> check_variables(const Request& request, std::span<const ParameterField> fields);
/// The body when it is JSON; 415 when not, or when it is compressed.
Task<std::string> read_json_text(Request& request, std::size_t max_bytes);
/// The same for the fields of a form.
Task<Parameters> read_form_fields(Request& request, std::size_t max_bytes);

template <class T>
Task<T> json_of(Task<std::string> text) {
  const std::string body = co_await text;
  co_return co_await parse_json<T>(body);
}

template <class T>
Task<T> form_of(Task<Parameters> form) {
  const Parameters fields = co_await form;
  co_return co_await parse_parameters<T>(fields);
}

/// A parameter of a typed handler, between the request and the call.
template <class A>
struct Argument {
  std::optional<A> value;
  auto take(Request& request) { return A::take(request); }
  template <class T>
  void put(T&& taken) {
    value.emplace(std::forward<T>(taken));
  }
  A give(Request&) { return *std::move(value); }
};
template <>
struct Argument<Request> {
  Result<bool> take(Request&) { return true; }
  void put(bool) {}
  Request give(Request& request) { return std::move(request); }
};

template <class R>
Task<Response> answer_with(Task<R> result) {
  if constexpr (std::is_void_v<R>) {
    co_await result;
    co_return Response(204);
  } else {
    co_return json(co_await result);
  }
}
inline Task<Response> answer_with(Task<Response> response) { return response; }

/// The handler, called with what its parameters take of the request.
template <class F, class R, class... A>
class TypedHandler {
 public:
  explicit TypedHandler(F function) : function_(std::move(function)) {}
  Task<Response> operator()(Request&& request) const {
    return call(&function_, std::move(request), std::index_sequence_for<A...>());
  }

 private:
  template <std::size_t... I>
  static Task<Response> call(const F* function, Request request, std::index_sequence<I...>) {
    std::tuple<Argument<A>...> arguments;
    (std::get<I>(arguments).put(co_await std::get<I>(arguments).take(request)), ...);
    co_return co_await answer_with(std::invoke(*function, std::get<I>(arguments).give(request)...));
  }

  F function_;
};

template <class A>
concept HandlerParameter = std::is_same_v<A, Request> || requires(Request& request) { A::take(request); };

template <class A>
concept MutableReference = std::is_lvalue_reference_v<A> && !std::is_const_v<std::remove_reference_t<A>>;

template <class A>
inline constexpr bool kLacksDescription = false;
template <class T>
inline constexpr bool kLacksDescription<FromPath<T>> = !skerry::internal::DescribedStruct<T>;
template <class T>
inline constexpr bool kLacksDescription<FromQuery<T>> = !skerry::internal::DescribedStruct<T>;
template <class T>
inline constexpr bool kLacksDescription<FromForm<T>> = !skerry::internal::DescribedStruct<T>;

/// Wraps `function` in a TypedHandler, or reports the first mistake in its signature.
template <class F, class R, class... A>
Handler make_typed_handler(F function, std::type_identity<std::function<Task<R>(A...)>>) {
  if constexpr ((std::is_same_v<std::remove_cvref_t<A>, WebSocket> || ...)) {
    static_assert(kIsAccepted<F>, "a WebSocket handler needs an adapter: write http::websocket(handler)");
  } else if constexpr (!(HandlerParameter<std::remove_cvref_t<A>> && ...)) {
    static_assert(kIsAccepted<F>,
                  "unsupported route handler parameter: "
                  "use http::Request, FromPath<T>, FromQuery<T>, FromJson<T> or FromForm<T>");
  } else if constexpr ((MutableReference<A> || ...)) {
    static_assert(kIsAccepted<F>, "a route handler cannot take a non-const reference: take the parameter by value");
  } else if constexpr ((kLacksDescription<std::remove_cvref_t<A>> || ...)) {
    static_assert(kIsAccepted<F>,
                  "FromPath<T>, FromQuery<T> and FromForm<T> need a struct: "
                  "give T one member per parameter and a BOOST_DESCRIBE_STRUCT line");
  } else if constexpr (std::is_convertible_v<R, std::string_view>) {
    static_assert(kIsAccepted<F>,
                  "a route handler cannot return a string: use Task<http::Response> and co_return http::text(...)");
  } else if constexpr (!std::is_void_v<R> && !std::is_same_v<R, Response> && !JsonContent<R>) {
    static_assert(kIsAccepted<F>,
                  "unsupported route handler result: return a Task of http::Response, void, a vector, "
                  "a map with string keys or a struct with a BOOST_DESCRIBE_STRUCT line");
  } else if constexpr (!std::is_invocable_v<const F&, std::remove_cvref_t<A>...>) {
    static_assert(kIsAccepted<F>,
                  "a route handler runs on all workers concurrently: remove 'mutable' or make operator() const");
  } else {
    return TypedHandler<F, R, std::remove_cvref_t<A>...>(std::move(function));
  }
  std::unreachable();
}

template <class F, class Function>
Handler make_typed_handler(F, std::type_identity<Function>) {
  static_assert(kIsAccepted<F>, "a route handler must return a Task: write -> Task<http::Response> and use co_return");
  std::unreachable();
}

}  // namespace internal

/// A handler in any of the forms that a route takes: see the head of this file.
class RouteHandler {
 public:
  template <class F>
    requires(!std::is_same_v<std::remove_cvref_t<F>, RouteHandler>)
  RouteHandler(F function) {
    if constexpr (internal::MoveOnlyFunction<F>) {
      internal::reject_move_only<F>();
    } else if constexpr (std::is_convertible_v<F, Handler>) {
      handler_ = std::move(function);
    } else if constexpr (internal::HasSignature<F>) {
      handler_ = internal::make_typed_handler(std::move(function), std::type_identity<internal::FunctionOf<F>>());
    } else if constexpr (std::is_member_function_pointer_v<F>) {
      static_assert(internal::kIsAccepted<F>, "a member function cannot be a route handler: call it from a lambda");
    } else {
      static_assert(internal::kIsAccepted<F>,
                    "a route handler must be a function or lambda without 'auto' parameters: "
                    "write [](http::Request request) -> Task<http::Response> { ... }");
    }
  }

  Handler take() && { return std::move(handler_); }

 private:
  Handler handler_;
};

template <class T>
Result<T> parse_path(const Request& request) {
  static constexpr auto kFields = internal::parameter_fields<T>();
  if (Result<> checked = internal::check_variables(request, kFields); !checked) return fail(std::move(checked));
  return internal::parse_parameters<T>(request.parameters);
}

template <class T>
Result<T> parse_query(const Request& request) {
  Result<Query> query = Query::parse(request.query());
  if (!query) return fail(std::move(query));
  return internal::parse_parameters<T>(query->parameters());
}

template <class T>
Task<T> read_json(Request& request, std::size_t max_bytes) {
  return internal::json_of<T>(internal::read_json_text(request, max_bytes));
}

template <class T>
Task<T> read_form(Request& request, std::size_t max_bytes) {
  return internal::form_of<T>(internal::read_form_fields(request, max_bytes));
}

}  // namespace skerry::http
