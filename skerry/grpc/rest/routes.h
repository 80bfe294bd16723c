// SPDX-License-Identifier: Apache-2.0
//
// Builds the http::Routes entries for all google.api.http annotations.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "skerry/grpc/dispatcher.h"
#include "skerry/grpc/rest/call.h"

namespace skerry::grpc {

/// The method that a path maps to.
struct RestTarget {
  Dispatcher::Entry entry;
  HttpBinding binding;
};

/// A route and its targets. Paths that differ only in their verb share a route.
struct RestRoute {
  std::string method;
  std::string pattern;
  std::vector<RestTarget> targets;

  /// Returns the target matching the path's verb, else one without a verb, else null.
  const RestTarget* find(std::string_view path) const;
};

/// Returns the routes of all methods, including invalid ones for http::Routes to reject: duplicates if two methods
/// claim a route, and an invalid pattern for a malformed template.
std::vector<RestRoute> rest_routes(const Dispatcher& dispatcher);
/// Adds the routes of one method in the same way.
void add_rest_routes(std::vector<RestRoute>& routes, const Dispatcher::Entry& entry,
                     const google::protobuf::MethodDescriptor& method);

}  // namespace skerry::grpc
