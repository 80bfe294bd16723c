// SPDX-License-Identifier: Apache-2.0
//
// Reads from an instance's /metrics how many requests it has served, and whether it is serving one. This is how the
// autoscaler learns of the calls that other services make directly, without the gateway.
#pragma once

#include <string_view>

namespace skerry::platform {

struct ServedRequests {
  /// The requests that have ended since the instance started.
  double count = 0;
  /// The sum of their durations. Its growth per second is the average concurrency.
  double seconds = 0;
  bool is_any_in_flight = false;
};

/// Sums the HTTP requests and gRPC calls in Prometheus's text format, without probes and scrapes. Ignores other lines
/// and invalid values, so both totals are finite and not negative.
ServedRequests read_served_requests(std::string_view metrics);

}  // namespace skerry::platform
