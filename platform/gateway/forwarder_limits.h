// SPDX-License-Identifier: Apache-2.0
//
// The timeouts and limits of the gateway's upstream side. Set them in GatewayOptions::limits.
#pragma once

#include <chrono>
#include <cstddef>

namespace skerry::platform::gateway {

inline constexpr std::chrono::milliseconds kDefaultDeadline{15'000};
inline constexpr std::chrono::milliseconds kDefaultConnectTimeout{2'000};
inline constexpr std::chrono::milliseconds kDefaultResponseSilence{300'000};
inline constexpr std::size_t kDefaultMaxAttempts = 3;

struct ForwarderLimits {
  /// The response timeout for routes that set none. A gRPC call is limited only by its grpc-timeout and its route,
  /// because it may be a stream that stays silent for hours.
  std::chrono::milliseconds deadline = kDefaultDeadline;
  /// The maximum number of attempts per request.
  std::size_t max_attempts = kDefaultMaxAttempts;
  std::chrono::milliseconds connect_timeout = kDefaultConnectTimeout;
  /// The idle timeout for a response body or a WebSocket. Does not apply to gRPC.
  std::chrono::milliseconds max_response_silence = kDefaultResponseSilence;
  /// The connection limit per instance and worker.
  std::size_t max_connections_per_endpoint = 64;
  /// The same for a route with a URL. Over HTTP/1.1 every request in flight needs a connection.
  std::size_t max_connections_per_url = 1024;
};

}  // namespace skerry::platform::gateway
