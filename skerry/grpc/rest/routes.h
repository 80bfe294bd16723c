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

/// What a path calls.
struct RestTarget {
  Dispatcher::Entry entry;
  HttpBinding binding;
};

/// A route with all that it can call: paths that differ in their verbs alone are one route.
struct RestRoute {
  std::string method;
  std::string pattern;
  std::vector<RestTarget> targets;

  /// The target whose verb the path has, before one without a verb; null where there is none.
  const RestTarget* find(std::string_view path) const;
};

/// Those of all methods. What http::Routes is to refuse is among them: two routes for what two methods claim, and a
/// pattern that is none for a malformed template.
std::vector<RestRoute> rest_routes(const Dispatcher& dispatcher);

}  // namespace skerry::grpc
