// SPDX-License-Identifier: Apache-2.0
//
// Reads from an instance's /metrics, or from the gateway's, what the instance has handled, and how that went. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "platform/release/release_status.h"

namespace skerry::platform::release {

struct Outcomes {
  /// False for events, tasks and jobs, which the versions do not get in equal mixtures.
  bool is_request = false;
  double count = 0;
  /// The service's own failures.
  double errors = 0;
  /// Requests that it has blamed on the caller.
  double refusals = 0;
  /// How many took at most so many seconds. The last bound is infinite. Empty if they are not timed.
  std::map<double, double> at_most = {};
  /// Whether another operation counts the same requests, so that sums leave this one out.
  bool is_second_view = false;
  /// For events and tasks: where they wait if Kafka carries them, and whether an operator has paused the group.
  std::string topic = {};
  std::string group = {};
  bool is_paused = false;

  /// A factor of -1 subtracts.
  void add(const Outcomes& other, double factor = 1);
  double timed() const { return at_most.empty() ? 0 : at_most.rbegin()->second; }
  /// In seconds; zero if nothing was timed.
  double quantile(double share) const;
};

/// By names such as "GET /orders/{id}" and "events of shop.orders".
using Operations = std::map<std::string, Outcomes, std::less<>>;

inline constexpr const char* kUnrouted = "requests without a route";

/// Leaves out probes and scrapes. INVALID_ARGUMENT unless the text is in Prometheus's format.
Result<Operations> read_operations(std::string_view metrics, std::string_view service = {});
/// The same from the gateway's metrics, by the id of the instance. The operations are the gateway's routes.
Result<std::map<std::string, Operations>> read_attempts(std::string_view metrics, bool is_second_view);

void add_operations(Operations& sum, const Operations& other, double factor = 1);

/// Empty if there is no such operation.
const Outcomes& outcomes_of(const Operations& operations, std::string_view name);
/// The counts, without the durations.
Outcomes all_requests(const Operations& operations);
/// Without those that were refused before they reached a route.
Outcomes routed_requests(const Operations& operations);
Figures figures_of(const Operations& operations);

}  // namespace skerry::platform::release
