// SPDX-License-Identifier: Apache-2.0
//
// The ports of the servers in `skerry dev`.
#pragma once

#include <cstdint>

namespace skerry::platform {

/// Of the admin listener on one of several hosts, where a load balancer must find it.
inline constexpr std::uint16_t kHostAdminPort = 8081;

/// The platform's listening ports on 127.0.0.1; 0 picks a free port.
struct PlatformPorts {
  std::uint16_t gateway = 8080;
  std::uint16_t dashboard = 8000;
  std::uint16_t etcd = 2379;
  std::uint16_t kafka = 9092;
  std::uint16_t otlp_grpc = 4317;
  std::uint16_t otlp_http = 4318;
  std::uint16_t trace_query = 16686;
  std::uint16_t admin = 0;

  static PlatformPorts free() { return {0, 0, 0, 0, 0, 0, 0}; }
};

}  // namespace skerry::platform
