// SPDX-License-Identifier: Apache-2.0
//
// Finds the conditions of a route that a request does not meet. It asks a RouteTable about each one alone.
#pragma once

#include <string>

#include "platform/gateway/route.h"
#include "skerry/http/head.h"

namespace skerry::platform::gateway {

struct Mismatch {
  bool has_other_path = false;
  /// Empty if the route matches. Quotes no value of a condition, which may be a secret.
  std::string reason = {};
};

Mismatch mismatch_of(const Route& route, const http::RequestHead& request);

}  // namespace skerry::platform::gateway
