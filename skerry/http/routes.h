// SPDX-License-Identifier: Apache-2.0
//
// Routes dispatches requests to handlers, through middleware. Patterns such as "/users/{id}" and "/files/{path...}" are
// described in skerry/http/router.h.
//
//   http::Routes routes;
//   routes.use(http::access_log());
//   routes.get("/hello/{name}", hello);
//
//   http::RouteGroup api = routes.group("/api/v1");
//   api.use(require_key);
//   api.get("/orders/{id}", [orders](http::FromPath<OrderPath> path) -> Task<Order> {
//     co_return co_await orders->find(path->id);
//   });
//   api.post("/orders", create_order, {http::limit_body(64 << 10), http::limit_time(2s)});
//
//   http::Server server(routes.handler());
//
// Middleware only wraps the routes that are added after it, and the first one added is outermost. A route that misses
// a guard for that reason fails check(), unless it is marked with public_route(). Top-level middleware also wraps
// requests that match no route. HEAD uses the GET route. OPTIONS returns the path's methods and passes through the
// route's middleware, so that CORS works. Other unsupported methods get 405.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "skerry/http/files.h"
#include "skerry/http/internal/callable.h"
#include "skerry/http/internal/guard_order.h"
#include "skerry/http/message.h"
#include "skerry/http/middleware.h"
#include "skerry/http/router.h"
#include "skerry/http/typed.h"

namespace skerry::http {

class Routes;
struct ErrorFormat;
namespace internal {
class HandlerPlacement;
}

/// Identifies a route.
struct RouteName {
  std::string method;
  std::string pattern;
};

/// Marks a route, or the routes of a group, as meant for everybody, so that a guard may be added after them. It removes
/// no guard: a marked route behind a guard that requires a caller is refused.
Middleware public_route();

/// Routes that share a path prefix and middleware. This is a handle, and the Routes must outlive it. Not thread-safe:
/// do not add routes or middleware while requests are being handled.
class RouteGroup {
 public:
  /// Wraps all routes added from now on in `middleware`, inside the existing middleware.
  void use(Middleware middleware);
  /// Reports at compile time why F cannot be used as middleware.
  template <class F>
    requires(!internal::StorableAs<F, Middleware>)
  void use(F&&) {
    if constexpr (internal::MoveOnlyFunction<F>) {
      internal::reject_move_only<F>();
    } else if constexpr (std::is_invocable_r_v<Middleware, F>) {
      static_assert(internal::kIsAccepted<F>,
                    "this function creates middleware: call it, as in use(http::access_log())");
    } else {
      static_assert(internal::kIsAccepted<F>,
                    "invalid middleware: "
                    "write [](http::Request request, http::Next next) -> Task<http::Response> { ... }");
    }
  }
  /// Strict mode: in the routes added from now on, FromJson answers 400 to a field that its struct does not have. The
  /// OpenAPI document then gives those bodies `additionalProperties: false`.
  void reject_unknown_fields(bool reject = true) { is_strict_ = reject; }
  /// Creates a nested group that starts with a copy of this group's middleware and strict mode.
  RouteGroup group(std::string_view prefix) const;

  /// Adds a route for the method and the group's prefix followed by `pattern`. `around` is middleware for this route
  /// only. Fails like Router::add, and if the handler takes a caller or a value that no middleware provides.
  Result<> add(std::string_view method, std::string_view pattern, RouteHandler handler,
               const std::vector<Middleware>& around = {});

  /// Like `add`, but treats a failure as a programming error, which Routes::check reports.
  void route(std::string_view method, std::string_view pattern, RouteHandler handler,
             const std::vector<Middleware>& around = {});
  void get(std::string_view pattern, RouteHandler handler, const std::vector<Middleware>& around = {}) {
    route("GET", pattern, std::move(handler), around);
  }
  void post(std::string_view pattern, RouteHandler handler, const std::vector<Middleware>& around = {}) {
    route("POST", pattern, std::move(handler), around);
  }
  void put(std::string_view pattern, RouteHandler handler, const std::vector<Middleware>& around = {}) {
    route("PUT", pattern, std::move(handler), around);
  }
  void patch(std::string_view pattern, RouteHandler handler, const std::vector<Middleware>& around = {}) {
    route("PATCH", pattern, std::move(handler), around);
  }
  void del(std::string_view pattern, RouteHandler handler, const std::vector<Middleware>& around = {}) {
    route("DELETE", pattern, std::move(handler), around);
  }

  /// Serves the files of a directory under `prefix` (skerry/http/files.h).
  void files(std::string_view prefix, std::filesystem::path folder, FileOptions options = {},
             const std::vector<Middleware>& around = {}) {
    get(std::string(prefix) + "/{path...}", serve_files(std::move(folder), std::move(options)), around);
  }

 private:
  friend class Routes;
  RouteGroup(Routes& routes, std::string prefix, std::vector<Middleware> chain)
      : routes_(&routes), prefix_(std::move(prefix)), chain_(std::move(chain)) {}

  Routes* routes_;
  std::string prefix_;
  std::vector<Middleware> chain_;
  internal::GuardOrder::Place place_;
  bool is_strict_ = false;
};

class Routes : public RouteGroup {
 public:
  Routes();
  Routes(const Routes&) = delete;
  Routes& operator=(const Routes&) = delete;

  /// Like RouteGroup::use, but also wraps requests that match no route.
  void use(Middleware middleware);
  using RouteGroup::use;

  /// Sets the format of all error responses (skerry/http/error_format.h), also for the routes that were added earlier.
  /// `handle` then returns errors as responses.
  void format_errors(ErrorFormat format);
  /// Null for the standard format.
  const ErrorFormat* error_format() const { return error_format_.get(); }

  /// Has no effect, since check() always rejects such routes. `false` makes check() fail.
  void reject_broken_routes(bool reject = true);

  /// Returns the error of the first route that `route`, `get` and so on rejected, or that cannot work: its FromPath has
  /// a member without a variable, it reads the body twice, or it is in another framework's syntax, such as "/:id".
  /// Service::run reports it.
  Result<> check() const;
  /// Used by Service: fails if a route misses middleware of the program's own, which may be a guard too.
  Result<> check_own_guards() const { return guard_order_.check(/*counts_own_middleware=*/true); }

  /// All routes, in the order in which they were added.
  const std::vector<RouteName>& names() const { return names_; }
  /// The position in names() of the route that matches the request, if one does. Thread-safe.
  std::optional<std::size_t> index_of(const RequestHead& request) const;
  /// Used for the OpenAPI document: the types of each route's handler, in the order of names().
  const std::vector<internal::RouteSignature>& signatures() const { return signatures_; }

  /// Used by Service: lets `placement` choose the worker for each route's middleware and handler.
  void place_handlers(internal::HandlerPlacement* placement) { placement_ = placement; }

  /// Dispatches the request to its route. Thread-safe. This object must outlive the task.
  Task<Response> handle(Request request) const;

  /// Returns a handler that calls `handle`. This object must outlive it. Precondition: check() succeeds.
  Handler handler() const;

 private:
  friend class RouteGroup;
  struct Route {
    Handler handler;
    /// Responds to OPTIONS through the same middleware. Empty if the route has no middleware.
    Handler options;
    std::size_t index;
  };

  Result<> add_route(std::string_view method, const std::string& pattern, internal::DescribedHandler described,
                     const std::vector<Middleware>& around);
  SKERRY_COPIES_ARGUMENTS Task<Response> dispatch(Request&& request) const;
  Task<Response> handle_unrouted(Request request, RouteOutcome outcome) const;
  Result<Response> answer_unrouted(const Request& request) const;

  Router<Route> router_;
  std::vector<RouteName> names_;
  std::vector<internal::RouteSignature> signatures_;
  /// Handles requests that match no route, through the top-level middleware.
  Handler unrouted_;
  std::optional<Error> refused_;
  internal::GuardOrder guard_order_;
  std::shared_ptr<const ErrorFormat> error_format_;
  internal::HandlerPlacement* placement_ = nullptr;
};

}  // namespace skerry::http
