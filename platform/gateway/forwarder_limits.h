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
  /// The connection limit per instance and worker. Over HTTP/1.1 every request in flight needs a connection.
  std::size_t max_connections_per_endpoint = 1024;
  /// The same for a route with a URL.
  std::size_t max_connections_per_url = 1024;
  /// The requests that may wait for a connection, per instance and worker.
  std::size_t max_waiting_requests = 10'000;
  std::size_t max_response_header_bytes = 32 * 1024;
};

/// The HTTP/2 limit that goes with a limit on an HTTP/1.1 head. HTTP/2 counts 32 extra bytes for each header.
constexpr std::size_t http2_header_list_bytes(std::size_t head_bytes) { return 2 * head_bytes; }

}  // namespace skerry::platform::gateway
