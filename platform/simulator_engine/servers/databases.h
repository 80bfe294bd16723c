// SPDX-License-Identifier: Apache-2.0
//
// Databases takes the place of every database server that a service names: with a real PostgreSQL, or with SQLite
// instead of MySQL. Both are on the node `_database`.
#pragma once

#include <map>
#include <memory>

#include "platform/simulator_engine/servers/postgres_relay.h"

namespace skerry::platform::simulator {

/// Call it before the test forks, so that all its searches share the work. It is done later otherwise.
Result<> prepare_postgres();

class Databases {
 public:
  Databases(Stage& stage, Node& node, const SqlListeners& listeners);
  ~Databases();

  /// Whether any service has named a server. Its node has to run from then on.
  bool is_used() const;
  /// Null unless a service uses it.
  PostgresRelay* postgres() const;
  /// Until end_lag(), the service's replica shows only what has been committed by now.
  void begin_lag(Machine& service);
  void end_lag(const Machine& service);

 private:
  class Servers;
  const std::unique_ptr<Servers> servers_;
};

}  // namespace skerry::platform::simulator
