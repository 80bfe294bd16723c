// SPDX-License-Identifier: Apache-2.0
//
// Endpoint is the address of a collector and the OTLP protocol to use, parsed from a URL:
//
//   "127.0.0.1:4317", "grpc://127.0.0.1:4317"        gRPC
//   "http://127.0.0.1:4317"                          gRPC, by OpenTelemetry's convention for this port
//   "http://127.0.0.1:4318", "http://host/base"      protobuf over HTTP, to /v1/traces, /base/v1/traces ...
//   "https://..."                                    like http://, over TLS
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::otlp {

inline constexpr std::uint16_t kGrpcPort = 4317;
inline constexpr std::uint16_t kHttpPort = 4318;

enum class Protocol : std::uint8_t { kGrpc, kHttp };

struct Endpoint {
  Protocol protocol = Protocol::kGrpc;
  /// "host:port".
  std::string authority;
  /// The path before /v1/traces: empty, or for example "/base".
  std::string base_path;
  bool tls = false;

  /// The default port is 80 for http://, 443 for https://, and otherwise kGrpcPort or kHttpPort. `protocol` overrides
  /// the protocol that the URL implies, except for grpc://. Fails with INVALID_ARGUMENT for an invalid URL.
  static Result<Endpoint> parse(std::string_view text, std::optional<Protocol> protocol = std::nullopt);
  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

}  // namespace skerry::otlp
