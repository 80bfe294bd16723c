// SPDX-License-Identifier: Apache-2.0
//
// Under Knative, a service receives its events below /skerry/events and trusts whoever posts them. The gateway forwards
// such a path only by a route that names it.
#pragma once

#include <string_view>

#include "platform/gateway/routing/path_pattern.h"
#include "skerry/http/internal/characters.h"

namespace skerry::platform::gateway {

/// Whether a routing key or a route's pattern is /skerry/events or lies below it, ignoring case.
inline bool is_event_path(std::string_view path) {
  return http::internal::equals_ignoring_case(take_segment(path), "skerry") &&
         http::internal::equals_ignoring_case(take_segment(path), "events");
}

}  // namespace skerry::platform::gateway
