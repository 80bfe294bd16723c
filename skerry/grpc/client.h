// SPDX-License-Identifier: Apache-2.0
//
// Calls services over the network. A channel keeps per-worker connections to the servers of a target and balances calls
// across the healthy ones:
//
//   auto channel = grpc::Channel::create("127.0.0.1:9090");
//   std::shared_ptr<ShelfService> shelf = grpc::make_client<ShelfService>(channel);
//   Book book = co_await with_timeout(200ms, shelf->Find(request));
//
// The channel retries a call only if the server cannot have processed it (the connection was refused, or the server
// reported so), or if the service config allows it. Any other failure is returned with the call's status, and the
// caller decides whether to retry.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "skerry/async/live.h"
#include "skerry/grpc/channel.h"
#include "skerry/grpc/framing.h"
#include "skerry/grpc/service.h"
#include "skerry/grpc/service_config.h"
#include "skerry/http/client.h"
#include "skerry/http/resolver.h"

namespace skerry::grpc {

struct ChannelOptions {
  /// The maximum response message size after decompression. A larger message fails the call with RESOURCE_EXHAUSTED.
  std::size_t receive_message_bytes_max = kReceiveMessageBytesMax;
  ClientInterceptors interceptors = {};
  /// Finds the target's servers. If null, the target is "host:port", resolved through DNS, or "unix:PATH".
  std::shared_ptr<http::Resolver> resolver = nullptr;
  /// Picks a server for each call. If null, the less busy of two random servers is used (power of two choices).
  std::shared_ptr<http::Balancer> balancer = nullptr;
  /// Enables TLS. Server certificates must match the target's host. If null, calls are not encrypted.
  std::shared_ptr<net::TlsClient> tls = nullptr;
  /// Sends a keepalive ping when a connection with active calls has been silent this long; 0 disables pings. Servers
  /// close connections that ping too often (gRFC A8); many allow one ping every five minutes.
  std::chrono::milliseconds keepalive_interval{0};
  /// How long to wait for the ping's acknowledgement before closing the connection.
  std::chrono::milliseconds keepalive_timeout{20'000};
  /// Per-method deadlines, retries and limits. An update applies to calls that start after it.
  std::optional<Live<ServiceConfig>> service_config = std::nullopt;
  /// The backoff between attempts to connect to an unreachable server. Calls fail immediately during the backoff.
  BackoffPolicy connect_backoff = http::kConnectBackoff;
};

/// Creates the generated client of service S on a channel. The client must outlive its calls.
template <Service S>
std::unique_ptr<S> make_client(std::shared_ptr<Channel> channel) {
  return ServiceTraits<S>::make_client(std::move(channel));
}

}  // namespace skerry::grpc
