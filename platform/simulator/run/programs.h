// SPDX-License-Identifier: Apache-2.0
//
// The programs of the nodes: the user's services, and the real registry and gateway.
#pragma once

#include <functional>
#include <memory>

#include "platform/simulator/run/blueprint.h"
#include "platform/simulator/watch/telemetry_watch.h"

namespace skerry::platform::simulator {

inline constexpr std::uint16_t kRegistryPort = 2379;
inline constexpr std::uint16_t kServicePort = 8080;

/// One process of a node. It is never destroyed.
struct Launch {
  std::function<Task<>()> main;
  /// Null for the platform's servers.
  std::unique_ptr<Service> app;
  std::unique_ptr<telemetry::Telemetry> telemetry;
  std::optional<Instant> ready_since;
};

/// Fills in a Launch. Fails if the program would exit at once.
using Program = std::function<Result<>(Node&, Launch&)>;

std::string registry_url();
Program service_program(sim::SystemParts::Program service, TelemetryWatch& watch);
Program registry_program();
Program gateway_program(const Blueprint& system, TelemetryWatch& watch);
/// The Broker needs only a node that is up.
Program broker_program();

}  // namespace skerry::platform::simulator
