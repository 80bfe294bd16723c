// SPDX-License-Identifier: Apache-2.0
//
// Tells from the labels of the servers' metrics which requests count, and which of them the server has failed.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace skerry::internal {

/// Whether an orchestrator or a monitor, rather than a caller, requests this path.
inline bool is_probe_path(std::string_view path) {
  return path == "/health" || path == "/ready" || path == "/metrics" || path.starts_with("/grpc.health.v1.Health/");
}

inline bool is_server_fault_status(std::string_view status) { return status.starts_with('5') || status == "429"; }

/// The same for the label grpc_code.
inline bool is_server_fault_code(std::string_view code) {
  static constexpr std::array<std::string_view, 7> kFaults{
      "Unknown", "DeadlineExceeded", "ResourceExhausted", "Unimplemented", "Internal", "Unavailable", "DataLoss"};
  return std::ranges::count(kFaults, code) > 0;
}

}  // namespace skerry::internal
