// SPDX-License-Identifier: Apache-2.0
//
// Finds the guards in front of a route, for requests that reach its handler in another way.
#pragma once

#include <utility>
#include <vector>

#include "skerry/http/middleware.h"

namespace skerry::http::internal {

/// As a route's innermost middleware, receives the guards that check all its requests, and is then removed.
struct GuardCollector {
  /// The outermost first. Must be valid while the route is added.
  std::vector<Middleware>* guards;

  Task<Response> operator()(Request&& request, Next next) const { return next(std::move(request)); }
};

}  // namespace skerry::http::internal
