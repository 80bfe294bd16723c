// SPDX-License-Identifier: Apache-2.0
//
// Typed handlers declare what they need from a request as parameters, and return the response's content. Each struct
// only needs a BOOST_DESCRIBE_STRUCT line (skerry/base/json.h):
//
//   struct UserPath { std::string id; };
//   BOOST_DESCRIBE_STRUCT(UserPath, (), (id))
//   struct OrderFilter { std::uint32_t limit = 20; std::optional<OrderState> state; };
//   BOOST_DESCRIBE_STRUCT(OrderFilter, (), (limit, state))
//
//   app.get("/users/{id}/orders",
//           [orders](http::FromPath<UserPath> path, http::FromQuery<OrderFilter> filter) -> Task<OrderPage> {
//             co_return co_await orders->page(path->id, filter->limit, filter->state);
//           });
//
// An invalid request is rejected before the handler runs: 400 with the field and the problem ("limit: expected an
// integer, got \"x\""), 413 if the body is too large, or 415 for the wrong content type.
//
// A handler returns Task<Response>; a Task of a described struct, vector or map, which is sent as JSON; or Task<>,
// which sends 204. A handler that takes the whole Request can do the same parsing with the functions below.
//
// For other statuses see with_status.h, and for other parameters provide.h, pagination.h and skerry/auth/caller.h.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "skerry/async/internal/lifetime.h"
#include "skerry/base/json.h"
#include "skerry/http/internal/callable.h"
#include "skerry/http/internal/form.h"
#include "skerry/http/internal/parameters.h"
#include "skerry/http/internal/route_signature.h"
#include "skerry/http/message.h"
#include "skerry/http/uri.h"

namespace skerry::http {

class WebSocket;

/// The default size limit for a body that is parsed into a struct. See limit_parsed_body in middleware.h.
inline constexpr std::size_t kMaxBoundBodyBytes = 1 << 20;

/// Parses the path variables into T. A field without a matching variable is a programming error: INTERNAL.
template <class T>
Result<T> parse_path(const Request& request);

/// Parses the query into T, ignoring unknown parameters. A vector field receives all values with its name.
template <class T>
Result<T> parse_query(const Request& request);

/// Parses headers into T. The member x_api_key reads X-Api-Key. Repeated headers are joined with commas, at which a
/// vector field splits them.
template <class T>
Result<T> parse_headers(const RequestHead& request);

/// Parses an application/json or +json body into T. The content type is required to prevent CSRF: another site's page
/// can send other types without a CORS preflight.
template <class T>
Task<T> read_json(Request& request, std::size_t max_bytes = kMaxBoundBodyBytes, bool reject_unknown_fields = false);

/// Parses an application/x-www-form-urlencoded or multipart/form-data body into T. A file needs a member of the type
/// Upload (skerry/http/upload.h).
template <class T>
Task<T> read_form(Request& request, std::size_t max_bytes = kMaxBoundBodyBytes);

/// A type that can be sent as a JSON response: a described struct, a tagged union, a vector or a map.
template <class T>
concept JsonContent = skerry::internal::DescribedStruct<T> || skerry::internal::TaggedUnion<T> ||
                      skerry::internal::kIsVector<T> || skerry::internal::kIsStringMap<T>;
template <JsonContent T>
Response json(const T& content, int status = 200) {
  return json(to_json(content), status);
}

namespace internal {

/// Attached to a request by limit_parsed_body.
struct ParsedBodyLimit {
  std::size_t max_bytes = 0;
};
std::size_t parsed_body_limit(const Request& request);

template <class T>
class Taken {
 public:
  explicit Taken(T value) : value_(std::move(value)) {}
  const T& operator*() const& SKERRY_LIFETIME_BOUND { return value_; }
  T& operator*() & SKERRY_LIFETIME_BOUND { return value_; }
  T&& operator*() && SKERRY_LIFETIME_BOUND { return std::move(value_); }
  const T* operator->() const SKERRY_LIFETIME_BOUND { return &value_; }
  T* operator->() SKERRY_LIFETIME_BOUND { return &value_; }

 private:
  T value_;
};

}  // namespace internal

// Handler parameter types, each used like a pointer to its struct. They may appear in any order, with or without the
// Request itself. The Request's body is empty if another parameter has read it.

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
struct FromHeaders : internal::Taken<T> {
  using internal::Taken<T>::Taken;
  static Result<T> take(const Request& request) { return parse_headers<T>(request); }
};
template <class T>
struct FromJson : internal::Taken<T> {
  using internal::Taken<T>::Taken;
  static Task<T> take(Request& request) { return read_json<T>(request, internal::parsed_body_limit(request)); }
};
template <class T>
struct FromForm : internal::Taken<T> {
  using internal::Taken<T>::Taken;
  static Task<T> take(Request& request) { return read_form<T>(request, internal::parsed_body_limit(request)); }
};

namespace internal {

/// Fails if the route has no variable for a field that needs one.
Result<> check_variables(const Request& request, std::span<const ParameterField> fields);
/// Reads a JSON body. Fails with 415 if the body has another type or is compressed.
Task<std::string> read_json_text(Request& request, std::size_t max_bytes);
/// Returns an error if the body has the wrong content type or is compressed.
std::optional<Error> wrong_body(const Request& request, std::string_view wanted, bool is_wanted);
Parameters header_parameters(const Headers& headers, std::span<const ParameterField> fields);
/// Makes an error name the headers instead of their members.
Error with_header_names(const Error& error);

template <class T>
Task<T> json_of(Task<std::string> text, bool is_strict = false) {
  const std::string body = co_await text;
  JsonOptions options{.unknown_fields = is_strict ? UnknownFields::kReject : UnknownFields::kIgnore};
  options.bytes_max = body.size();  // its reader has applied the limit
  co_return co_await parse_json<T>(body, options);
}

template <class T>
Task<T> form_of(Task<Form> body) {
  Form form = co_await body;
  co_return co_await parse_form<T>(std::move(form));
}

template <class A>
auto take_argument(std::type_identity<A>, Request& request, bool) {
  return A::take(request);
}
template <class T>
Task<T> take_argument(std::type_identity<FromJson<T>>, Request& request, bool is_strict) {
  return read_json<T>(request, parsed_body_limit(request), is_strict);
}

/// A parameter type, such as auth::Caller, that a handler may also take as a std::optional.
template <class A>
concept OptionalParameter =
    skerry::internal::kIsOptional<A> && requires(Request& request) { A::value_type::take_optional(request); };
template <OptionalParameter A>
auto take_argument(std::type_identity<A>, Request& request, bool) {
  return A::value_type::take_optional(request);
}

/// A parameter that decides whether the client is admitted, and is therefore taken before the request is parsed.
template <class A>
concept TakenFirst = A::kIsTakenFirst || A::value_type::kIsTakenFirst;

/// Records a handler parameter in the route's signature.
inline void note_parameter(RouteSignature&, const void*) {}
template <class A>
  requires requires(RouteSignature& signature) { A::describe_route(signature); }
void note_parameter(RouteSignature& signature, const A*) {
  A::describe_route(signature);
}
template <OptionalParameter A>
void note_parameter(RouteSignature& signature, const A*) {
  A::value_type::describe_route(signature, /*is_required=*/false);
}
template <class T>
void note_parameter(RouteSignature& signature, const FromPath<T>*) {
  signature.add_path(&shape_of<T>);
}
template <class T>
void note_parameter(RouteSignature& signature, const FromQuery<T>*) {
  signature.add_query(&shape_of<T>);
}
template <class T>
void note_parameter(RouteSignature& signature, const FromHeaders<T>*) {
  signature.add_headers(&shape_of<T>);
}
template <class T>
void note_parameter(RouteSignature& signature, const FromJson<T>*) {
  signature.add_body(&shape_of<T>, "application/json");
}
template <class T>
void note_parameter(RouteSignature& signature, const FromForm<T>*) {
  signature.add_body(&shape_of<T>, form_type(parameter_fields<T>()));
}

/// A handler and what is known about its types.
struct DescribedHandler {
  Handler handler = nullptr;
  /// Null unless the handler is typed.
  void (*describe)(RouteSignature& signature) = nullptr;
  /// Makes `handler` reject unknown fields in a JSON body. Null unless the handler is typed.
  void (*make_strict)(Handler& handler) = nullptr;
};

/// Holds a typed handler's argument between extraction and the call.
template <class A>
struct Argument {
  std::optional<A> value;
  auto take(Request& request, bool is_strict) { return take_argument(std::type_identity<A>(), request, is_strict); }
  template <class T>
  void put(T&& taken) {
    value.emplace(std::forward<T>(taken));
  }
  A give(Request&) { return *std::move(value); }
};
template <>
struct Argument<Request> {
  Result<bool> take(Request&, bool) { return true; }
  void put(bool) {}
  Request give(Request& request) { return std::move(request); }
};

/// Specialized for results that choose their status (with_status.h), with `respond` and `describe`.
template <class R>
struct StatusResult {};
template <class R>
concept HasStatus = requires(RouteSignature& signature) { StatusResult<R>::describe(signature); };

template <class R>
void note_result(RouteSignature& signature, int status = std::is_void_v<R> ? 204 : 200) {
  if constexpr (std::is_void_v<R>) {
    signature.add_success(status, nullptr);
  } else if constexpr (HasStatus<R>) {
    StatusResult<R>::describe(signature);
  } else if constexpr (JsonContent<R>) {
    signature.add_success(status, &shape_of<R>);
  }
}

/// The positions of the parameters, in the order in which they are taken.
template <class... A>
inline constexpr auto kTakingOrder = [] {
  const std::array<bool, sizeof...(A)> is_first{TakenFirst<A>...};
  std::array<std::size_t, sizeof...(A)> order{};
  std::size_t count = 0;
  for (const bool wanted : {true, false}) {
    for (std::size_t i = 0; i < is_first.size(); ++i) {
      if (is_first[i] == wanted) order[count++] = i;
    }
  }
  return order;
}();

template <class R>
Task<Response> answer_with(Task<R> result) {
  if constexpr (std::is_void_v<R>) {
    co_await result;
    co_return Response(204);
  } else if constexpr (HasStatus<R>) {
    const R value = co_await result;
    co_return co_await StatusResult<R>::respond(value);
  } else {
    co_return json(co_await result);
  }
}
inline Task<Response> answer_with(Task<Response> response) { return response; }

/// Extracts the arguments from the request and calls the handler.
template <class F, class R, class... A>
class TypedHandler {
 public:
  explicit TypedHandler(F function) : function_(std::move(function)) {}
  SKERRY_COPIES_ARGUMENTS Task<Response> operator()(Request&& request) const {
    return call(this, std::move(request), std::index_sequence_for<A...>());
  }

  DescribedHandler describe() && {
    const auto note_types = [](RouteSignature& signature) {
      (note_parameter(signature, static_cast<const A*>(nullptr)), ...);
      note_result<R>(signature);
    };
    return {std::move(*this), note_types, [](Handler& handler) { handler.target<TypedHandler>()->is_strict_ = true; }};
  }

 private:
  static constexpr auto kOrder = kTakingOrder<A...>;

  template <std::size_t... I>
  static Task<Response> call(const TypedHandler* self, Request request, std::index_sequence<I...>) {
    std::tuple<Argument<A>...> arguments;
    (std::get<kOrder[I]>(arguments).put(co_await std::get<kOrder[I]>(arguments).take(request, self->is_strict_)), ...);
    co_return co_await answer_with(std::invoke(self->function_, std::get<I>(arguments).give(request)...));
  }

  F function_;
  bool is_strict_ = false;
};

template <class A>
concept HandlerParameter =
    std::is_same_v<A, Request> || OptionalParameter<A> || requires(Request& request) { A::take(request); };

template <class A>
concept MutableReference = std::is_lvalue_reference_v<A> && !std::is_const_v<std::remove_reference_t<A>>;

template <class A>
inline constexpr bool kLacksDescription = false;
template <class T>
inline constexpr bool kLacksDescription<FromPath<T>> = !skerry::internal::DescribedStruct<T>;
template <class T>
inline constexpr bool kLacksDescription<FromQuery<T>> = !skerry::internal::DescribedStruct<T>;
template <class T>
inline constexpr bool kLacksDescription<FromHeaders<T>> = !skerry::internal::DescribedStruct<T>;
template <class T>
inline constexpr bool kLacksDescription<FromForm<T>> = !skerry::internal::DescribedStruct<T>;

/// Wraps `function` in a TypedHandler, or reports the first mistake in its signature.
template <class F, class R, class... A>
DescribedHandler make_typed_handler(F function, std::type_identity<std::function<Task<R>(A...)>>) {
  if constexpr ((std::is_same_v<std::remove_cvref_t<A>, WebSocket> || ...)) {
    static_assert(kIsAccepted<F>, "a WebSocket handler needs an adapter: write http::websocket(handler)");
  } else if constexpr (!(HandlerParameter<std::remove_cvref_t<A>> && ...)) {
    static_assert(kIsAccepted<F>,
                  "unsupported route handler parameter: "
                  "use http::Request, FromPath<T>, FromQuery<T>, FromHeaders<T>, FromJson<T>, FromForm<T>, "
                  "FromMiddleware<T>, Paging<Key> or auth::Caller");
  } else if constexpr ((MutableReference<A> || ...)) {
    static_assert(kIsAccepted<F>, "a route handler cannot take a non-const reference: take the parameter by value");
  } else if constexpr ((kLacksDescription<std::remove_cvref_t<A>> || ...)) {
    static_assert(kIsAccepted<F>,
                  "FromPath<T>, FromQuery<T>, FromHeaders<T> and FromForm<T> need a struct: "
                  "give T one member per parameter and a BOOST_DESCRIBE_STRUCT line");
  } else if constexpr (std::is_convertible_v<R, std::string_view>) {
    static_assert(kIsAccepted<F>,
                  "a route handler cannot return a string: use Task<http::Response> and co_return http::text(...)");
  } else if constexpr (!std::is_void_v<R> && !std::is_same_v<R, Response> && !JsonContent<R> && !HasStatus<R>) {
    static_assert(
        kIsAccepted<F>,
        "unsupported route handler result: return a Task of http::Response, http::Created<T>, void, a vector, "
        "a map with string keys or a struct with a BOOST_DESCRIBE_STRUCT line");
  } else if constexpr (!std::is_invocable_v<const F&, std::remove_cvref_t<A>...>) {
    static_assert(kIsAccepted<F>,
                  "a route handler runs on all workers concurrently: remove 'mutable' or make operator() const");
  } else {
    return TypedHandler<F, R, std::remove_cvref_t<A>...>(std::move(function)).describe();
  }
  std::unreachable();
}

template <class F, class Function>
DescribedHandler make_typed_handler(F, std::type_identity<Function>) {
  static_assert(kIsAccepted<F>, "a route handler must return a Task: write -> Task<http::Response> and use co_return");
  std::unreachable();
}

}  // namespace internal

/// Accepts a handler in any form described at the top of this file. The handler must be copyable and thread-safe.
/// A wrong signature fails to compile with a message that says what to write instead.
class RouteHandler {
 public:
  template <class F>
    requires(!std::is_same_v<std::remove_cvref_t<F>, RouteHandler>)
  RouteHandler(F function) {
    if constexpr (internal::MoveOnlyFunction<F>) {
      internal::reject_move_only<F>();
    } else if constexpr (std::is_convertible_v<F, Handler>) {
      described_.handler = std::move(function);
    } else if constexpr (internal::HasSignature<F>) {
      described_ = internal::make_typed_handler(std::move(function), std::type_identity<internal::FunctionOf<F>>());
    } else if constexpr (std::is_member_function_pointer_v<F>) {
      static_assert(internal::kIsAccepted<F>, "a member function cannot be a route handler: call it from a lambda");
    } else {
      static_assert(internal::kIsAccepted<F>,
                    "a route handler must be a function or lambda without 'auto' parameters: "
                    "write [](http::Request request) -> Task<http::Response> { ... }");
    }
  }

  Handler take() && { return std::move(described_.handler); }

 private:
  friend class RouteGroup;
  internal::DescribedHandler described_;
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
  static constexpr auto kFields = internal::parameter_fields<T>();
  if (Result<> checked = internal::check_single_values(query->parameters(), kFields); !checked)
    return fail(std::move(checked));
  return internal::parse_parameters<T>(query->parameters());
}

template <class T>
Result<T> parse_headers(const RequestHead& request) {
  static constexpr auto kFields = internal::parameter_fields<T>();
  Result<T> parsed = internal::parse_parameters<T>(internal::header_parameters(request.headers, kFields));
  if (!parsed) return fail(internal::with_header_names(parsed.error()));
  return parsed;
}

template <class T>
Task<T> read_json(Request& request, std::size_t max_bytes, bool reject_unknown_fields) {
  return internal::json_of<T>(internal::read_json_text(request, max_bytes), reject_unknown_fields);
}

template <class T>
Task<T> read_form(Request& request, std::size_t max_bytes) {
  static constexpr auto kFields = internal::parameter_fields<T>();
  return internal::form_of<T>(internal::read_form_body(request, max_bytes, kFields));
}

}  // namespace skerry::http
