// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/pool/pool_metrics.h"

#include "skerry/telemetry/telemetry.h"

namespace skerry::sql::internal {

PoolMetrics::PoolMetrics(std::string_view role, std::size_t max_connections) {
  telemetry::Metrics& metrics = telemetry::current().metrics();
  max_.gauge = metrics.gauge("skerry_sql_max_connections", "The limit of the database pool", {{"role", role}});
  connections_.gauge = metrics.gauge("skerry_sql_connections", "Connections in the database pool", {{"role", role}});
  idle_.gauge = metrics.gauge("skerry_sql_idle_connections", "Database connections not in use", {{"role", role}});
  max_.set(max_connections);
}

PoolMetrics::~PoolMetrics() {
  max_.set(0);
  update(0, 0);
}

void PoolMetrics::update(std::size_t connections, std::size_t idle) {
  connections_.set(connections);
  idle_.set(idle);
}

void PoolMetrics::Share::set(std::size_t next) {
  if (next != count) gauge.add(static_cast<double>(next) - static_cast<double>(count));
  count = next;
}

}  // namespace skerry::sql::internal
