// SPDX-License-Identifier: Apache-2.0
//
// Activator stands in for a service that has no ready instance. It is registered under the service's name, so callers
// in any language find it as they find an instance. A connection to it wakes the service, waits for an instance, and is
// then relayed byte by byte, which works for HTTP/1.1, HTTP/2, gRPC and TLS alike.
//
// Any connection wakes the service, also one for /openapi.json or an active health check, but no scrape. Callers of a
// read-only registry do not see the activator. While the registry is down, it still wakes a plain command, which then
// stays awake; a program or a sidecar is not ready until it has registered.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "platform/gateway/request_gate.h"
#include "platform/supervisor/direct_calls.h"
#include "platform/supervisor/listing.h"
#include "skerry/discovery/internal/activator_metadata.h"
#include "skerry/net/stream.h"

namespace skerry::platform {

/// An activator's registry entry has this key in its metadata.
using discovery::kActivatorMetadata;

class Activator {
 public:
  /// Connections wait within the limits of the gate's options.
  Activator(SupervisorContext& context, std::shared_ptr<gateway::RequestGate> gate, std::function<void()> on_change);

  /// Serves until cancelled. Fails if it cannot listen.
  Task<> run(std::string service);
  /// Lets the last responses of instances that have ended reach their callers.
  Task<> finish();
  Listing& listing() { return listing_; }
  /// The address of a ready instance. Connections wait while it is empty, unless `has_failed`.
  void set_target(std::string address, bool has_failed);
  RelayedCalls relayed_calls() const;

 private:
  struct Target {
    std::string address = {};
    bool has_failed = false;
    bool operator==(const Target&) const = default;
  };

  Task<> serve(std::unique_ptr<net::Stream> caller);
  Task<> relay(net::Stream* caller);
  Task<std::unique_ptr<net::Stream>> connect_to_instance();
  static Task<> copy(net::Stream* from, net::Stream* to, CallState* state, CallState after_data);

  const SupervisorContext& context_;
  const std::shared_ptr<gateway::RequestGate> gate_;
  Listing listing_;
  const Live<Target> target_{Target{{}, false}};
  std::size_t connections_ = 0;
  /// By the local port of each connection to an instance.
  std::multimap<std::uint16_t, const CallState*> relayed_;
};

}  // namespace skerry::platform
