// SPDX-License-Identifier: Apache-2.0
//
// The settings of a connection, and the URL that they come from.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/net/tls.h"

namespace skerry::amqp::internal {

/// The least that the protocol allows, and the least that RabbitMQ 4 accepts from a client.
inline constexpr std::uint32_t kMinFrameBytes = 4096;
inline constexpr std::uint32_t kMinRequestedFrameBytes = 8192;

struct Settings {
  std::vector<net::HostPort> hosts;
  std::string user = "guest";
  std::string password = "guest";
  std::string virtual_host = "/";
  /// Logs in with the client certificate instead of the password.
  bool external_login = false;
  std::optional<net::TlsClientOptions> tls;
  /// Zero turns heartbeats off.
  std::uint16_t heartbeat_seconds = 10;
  /// Unless zero, these lower the limits that the client and the broker agree on.
  std::uint32_t max_frame_bytes = 0;
  std::uint16_t max_channel = 0;
  /// For each host, including the handshakes.
  std::chrono::milliseconds connect_timeout{5'000};
  /// From ClientOptions.
  std::string name;
  std::chrono::milliseconds timeout{};
};

/// Errors quote no part of the URL, since any part of a malformed one may belong to the password.
Result<Settings> parse_url(std::string_view url);

}  // namespace skerry::amqp::internal
