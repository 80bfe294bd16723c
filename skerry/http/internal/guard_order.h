// SPDX-License-Identifier: Apache-2.0
//
// Middleware wraps only the routes that are added after it, and a group copies its middleware when it is created.
// GuardOrder finds the routes that belong to a guarded group and miss the guard in one of these two ways.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::http::internal {

class GuardOrder {
 public:
  /// Where a group stands. The default is the top level, without guards.
  struct Place {
    /// The numbers of the enclosing groups, and then its own.
    std::vector<std::size_t> groups = {0};
    /// The numbers of the guards in its middleware.
    std::vector<std::size_t> guards = {};
  };

  Place add_group(Place parent);
  /// `is_own` stands for middleware of the program's own, which is not known to check callers.
  void add_guard(Place& group, bool is_own);
  /// For a route that is not marked as public. `name` is its method and pattern.
  void add_route(const Place& group, std::string name);

  /// Fails for the first route that misses a guard.
  Result<> check(bool counts_own_middleware) const;

 private:
  struct Guard {
    std::size_t group;
    bool is_own;
  };
  struct Route {
    Place place;
    std::string name;
  };

  std::size_t last_group_ = 0;
  std::vector<Guard> guards_;
  std::vector<Route> routes_;
};

}  // namespace skerry::http::internal
