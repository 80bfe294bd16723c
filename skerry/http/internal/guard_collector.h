// SPDX-License-Identifier: Apache-2.0
//
// Finds what may guard a route, for requests that reach its handler in another way. Any middleware may refuse a caller,
// so it counts as a guard unless it says that it is none.
#pragma once

#include <utility>
#include <vector>

#include "skerry/http/internal/route_signature.h"

namespace skerry::http::internal {

/// Shapes or limits HTTP messages, which would break native gRPC.
struct HttpOnly {};
/// Admits every caller, but a guard may depend on it.
struct AdmitsAll {};

/// `Role` is one of the above.
template <class Role>
Middleware no_guard(Middleware middleware) {
  return with_description(std::move(middleware),
                          [](RouteSignature& signature) { signature.provided.emplace_back(typeid(Role)); });
}

/// As a route's innermost middleware, receives the possible guards in front of it, and is then removed.
struct GuardCollector {
  /// Gets the outermost first, and stays empty if none may refuse a caller. Must be valid while the route is added.
  std::vector<Middleware>* guards;

  Task<Response> operator()(Request&& request, Next next) const { return next(std::move(request)); }
};

}  // namespace skerry::http::internal
