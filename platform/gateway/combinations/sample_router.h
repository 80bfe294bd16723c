// SPDX-License-Identifier: Apache-2.0
//
// SampleRouter tells which of some routes would get a typical request of another route. The request has an unusual
// value wherever its route allows any, and meets only the expressions, headers and parameters that its route names.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "platform/gateway/route_table.h"

namespace skerry::platform::gateway {

class SampleRouter {
 public:
  /// Leaves out invalid routes. The routes must outlive it.
  explicit SampleRouter(std::vector<const Route*> routes);

  /// Null if there is none. `host` may be a wildcard, or empty for any.
  const Route* find(const Route& sampled, const std::string& method, const std::string& host,
                    std::string_view listener) const;

  /// What to try for a route. Never empty.
  static std::vector<std::string> methods_of(const Route& route);
  static std::vector<std::string> hosts_of(const Route& route);
  std::set<std::string> listeners_of(const Route& route) const;

 private:
  std::vector<const Route*> routes_;
  /// Each route's name is its index in `routes_`.
  RouteTable table_;
  /// Those that the routes name.
  std::set<std::string> listeners_{std::string(kMainListener)};
};

}  // namespace skerry::platform::gateway
