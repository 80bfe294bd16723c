// SPDX-License-Identifier: Apache-2.0
//
// In a simulated system, the simulator (platform/simulator_engine/servers) takes the place of every database server.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string_view>

#include "skerry/async/internal/reactor.h"
#include "skerry/sql/backend/backend.h"

namespace skerry::sql::internal {

struct Host;
namespace postgres {
class Transport;
}

/// The SQLite file that behaves like a server.
inline constexpr std::string_view kStandInUrl = "/simulated/data/server.db";

class SimulatedServers {
 public:
  virtual ~SimulatedServers() = default;

  /// Replaces the URL of a server with that of the simulated PostgreSQL, or with kStandInUrl.
  virtual void redirect(DatabaseOptions& options) = 0;
  /// Sets `replicas` unless it is null.
  virtual Task<std::unique_ptr<Backend>> open_stand_in(DatabaseOptions options, std::unique_ptr<Backend>* replicas) = 0;
  /// Unset unless the caller's database is the stand-in, whose clock is not the caller's.
  virtual std::optional<std::chrono::system_clock::time_point> time_of_stand_in() = 0;
  /// In place of libpq's login. The transport reports its input to `watch`, which outlives it.
  virtual Task<std::unique_ptr<postgres::Transport>> connect(Host host, skerry::internal::IoWatch* watch) = 0;
};

/// Defined only in programs that link skerry::simulator.
[[gnu::weak]] SimulatedServers* linked_simulated_servers();

/// Null outside a simulated system.
inline SimulatedServers* simulated_servers() {
  return &linked_simulated_servers != nullptr ? linked_simulated_servers() : nullptr;
}

}  // namespace skerry::sql::internal
