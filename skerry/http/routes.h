// SPDX-License-Identifier: Apache-2.0
//
// Routes: which handler answers a request, with middleware around it. Patterns are those of skerry/http/router.h:
// "/users/{id}", "/files/{path...}".
//
//   http::Routes routes;
//   routes.use(http::access_log());
//   routes.get("/hello/{name}", hello);
//
//   http::RouteGroup api = routes.group("/api/v1");
//   api.use(require_key);
//   api.get("/orders/{id}", [&](http::FromPath<OrderPath> path) -> Task<Order> { ... });
//   api.post("/orders", create_order, {http::limit_body(64 << 10), http::limit_time(2s)});
//
//   http::Server server(routes.handler());
//
// The one thing to know: middleware is around the routes that are added after it, the first one outermost; that of all
// routes is around the answers to requests that no route has, too. HEAD is answered by the route for GET, OPTIONS with
// the methods that the path has, through the route's middleware, so that CORS works for it; another method gets 405.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "skerry/http/files.h"
#include "skerry/http/internal/callable.h"
#include "skerry/http/message.h"
#include "skerry/http/middleware.h"
#include "skerry/http/router.h"
#include "skerry/http/typed.h"

namespace skerry::http {

class Routes;

/// What a route answers.
struct RouteName {
  std::string method;
  std::string pattern;
};

/// Routes that have the beginning of their paths and their middleware in common. A handle: the Routes must outlive it.
/// Nothing is added while requests are handled.
class RouteGroup {
 public:
  /// Puts middleware around the routes that are added from now on, inside of what is there.
  void use(Middleware middleware) { chain_.push_back(std::move(middleware)); }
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
  /// A group below this one, with its middleware as it is now.
  RouteGroup group(std::string_view prefix) const { return {*routes_, prefix_ + std::string(prefix), chain_}; }

  /// Answers the method and the pattern, which stands behind the group's prefix. `around` is middleware for this route
  /// alone. Fails as Router::add.
  Result<> add(std::string_view method, std::string_view pattern, RouteHandler handler,
               const std::vector<Middleware>& around = {});

  /// The same, where a failure is a bug that Routes::check tells of.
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

  /// Answers paths below `prefix` with the files of the folder (skerry/http/files.h).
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
};

class Routes : public RouteGroup {
 public:
  Routes();
  Routes(const Routes&) = delete;
  Routes& operator=(const Routes&) = delete;

  /// As RouteGroup::use, and around the answers to requests that no route has.
  void use(Middleware middleware);
  using RouteGroup::use;

  /// The first route that was refused by `route`, `get` and so on. Service::run reports it.
  Result<> check() const;

  /// All routes, in the order in which they were added.
  const std::vector<RouteName>& names() const { return names_; }

  /// Answers the request by its route. May be called on every worker at once. The routes must outlive the task.
  Task<Response> handle(Request request) const;

  /// Calls `handle`. The routes must outlive it. Precondition: check().
  Handler handler() const;

 private:
  friend class RouteGroup;
  struct Route {
    Handler handler;
    /// Answers OPTIONS with the same middleware around it; empty where there is none.
    Handler options;
  };

  Result<> add_route(std::string_view method, const std::string& pattern, Handler handler,
                     const std::vector<Middleware>& chain);
  Task<Response> handle_unrouted(Request request, RouteOutcome outcome) const;
  Result<Response> answer_unrouted(const Request& request) const;

  Router<Route> router_;
  std::vector<RouteName> names_;
  /// Answers what no route does, with the middleware of all routes around it.
  Handler unrouted_;
  std::optional<Error> refused_;
};

}  // namespace skerry::http
