// SPDX-License-Identifier: Apache-2.0
//
// Finds the operations whose requests fail, from span metrics, and the cause of each in its latest failed trace. One
// fault makes all callers above it fail too, so operations with the same cause become one problem, named after the
// outermost. The service graph and the servers' own counters add the services that fail without a failed request span.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/dashboard/api/query_proxy.h"
#include "platform/dashboard/api_group.h"
#include "platform/dashboard/overview/service_map.h"

namespace skerry::platform::dashboard {

/// An operation is a problem if at least this share of its requests in this period failed.
inline constexpr double kMinFailingShare = 0.01;
inline constexpr std::chrono::seconds kFailureWindow{60};
/// Only the operations with the most failures are traced to their cause.
inline constexpr std::size_t kMaxTracedOperations = 12;

/// The innermost failed span below a failed request.
struct FailureOrigin {
  std::string trace_id;
  std::string span_id;
  std::string service;
  std::string operation;
  std::string message;
  /// The number of spans above the request's own.
  std::size_t request_depth = 0;
  /// The span is an outgoing call, so the fault probably lies with its peer.
  bool is_call = false;
};

struct FailingOperation {
  std::string service;
  std::string operation;
  double share = 0;
  /// Failures per second.
  double rate = 0;
  std::string since = {};
  std::optional<FailureOrigin> origin = {};
};

/// `traces` is a response of Jaeger's /api/traces. Returns nullopt if the operation has no failed span in it. Pure.
std::optional<FailureOrigin> origin_in(std::string_view traces, const FailingOperation& failing);
/// Pure.
std::vector<Problem> problems_of(const std::vector<FailingOperation>& operations);
/// The services that fail although `operations` does not explain it. `counted` has the share of failed requests by
/// service, from their metrics. Pure.
std::vector<Problem> further_problems_of(const std::vector<FailingOperation>& operations, const ServiceMap& map,
                                         const std::map<std::string, double>& counted);

Task<std::vector<Problem>> find_failing_requests(QueryProxy* query);

}  // namespace skerry::platform::dashboard
