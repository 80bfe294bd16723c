// SPDX-License-Identifier: Apache-2.0
//
// Connects a client to the upstream of a TCP route, and copies the bytes in both directions.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "platform/gateway/tcp/tcp_routes.h"
#include "skerry/net/stream.h"

namespace skerry::platform::gateway {

struct TcpClient {
  explicit TcpClient(std::unique_ptr<net::Stream> accepted)
      : stream(std::move(accepted)), source(stream->peer_address()), destination(stream->local_address()) {}

  std::unique_ptr<net::Stream> stream;
  /// As a trusted load balancer has reported them.
  net::Address source;
  net::Address destination;
  /// What was read to choose the route.
  std::string first_bytes;
};

/// Returns once both sides have closed, or one has broken. Unless both closed, they are reset, so that neither takes
/// what it has for complete. Fails with UNAVAILABLE if no instance accepts the connection, and with DEADLINE_EXCEEDED
/// after the route's idle timeout. The arguments must outlive the task.
Task<> relay(TcpClient* client, const TcpRoute* route, telemetry::Metrics* metrics);

}  // namespace skerry::platform::gateway
