// SPDX-License-Identifier: Apache-2.0
//
// The routes that a gateway serves, as its admin listener lists them. They hold no secret.
#pragma once

#include <boost/describe/class.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace skerry::platform::gateway {

/// One entry of GET /gateway/routes.
struct RouteSummary {
  /// Route::id, with which the names of the route's mechanisms begin.
  std::string id;
  /// The path or the prefix.
  std::string path;
  bool is_prefix = false;
  /// Empty: any.
  std::vector<std::string> methods = {};
  std::vector<std::string> hosts = {};
  /// Both are empty if the gateway itself responds.
  std::string service = {};
  std::string url = {};
  std::int64_t deadline_ms = 0;
};
BOOST_DESCRIBE_STRUCT(RouteSummary, (), (id, path, is_prefix, methods, hosts, service, url, deadline_ms))

struct RouteSummaries {
  std::vector<RouteSummary> routes;
};
BOOST_DESCRIBE_STRUCT(RouteSummaries, (), (routes))

}  // namespace skerry::platform::gateway
