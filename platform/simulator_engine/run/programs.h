// SPDX-License-Identifier: Apache-2.0
//
// The programs of the nodes: the user's services, and the real registry and gateway.
#pragma once

#include <array>
#include <functional>
#include <memory>

#include "platform/simulator_engine/run/blueprint.h"
#include "platform/simulator_engine/watch/globals_watch.h"
#include "platform/simulator_engine/watch/telemetry_watch.h"

namespace skerry::platform::simulator {

inline constexpr std::uint16_t kRegistryPort = 2379;
inline constexpr std::uint16_t kServicePort = 8080;

/// The settings of a real network and broker, which do not apply to the simulated ones.
inline constexpr std::array kMachineVariables{
    "http_proxy", "HTTP_PROXY", "https_proxy",         "HTTPS_PROXY",
    "all_proxy",  "ALL_PROXY",  "SKERRY_KAFKA_CONFIG", "SKERRY_KAFKA_PROPERTIES"};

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
/// `port` is that of an outside server, or 0.
Program service_program(sim::SystemParts::Program service, TelemetryWatch& watch, GlobalsWatch& globals,
                        std::uint16_t port = 0);
Program registry_program();
Program gateway_program(const Blueprint& system, TelemetryWatch& watch);
/// For the servers that need only a node that is up, and maybe one task.
Program plain_program(std::function<Task<>()> main = nullptr);

}  // namespace skerry::platform::simulator
