// SPDX-License-Identifier: Apache-2.0
//
// PoolMetrics is one pool's share of the connection gauges, so that the pools of a process add up. Not thread-safe.
#pragma once

#include "skerry/telemetry/metrics.h"

namespace skerry::sql::internal {

class PoolMetrics {
 public:
  /// Uses the task's Telemetry, which must outlive this object.
  PoolMetrics(std::string_view role, std::size_t max_connections);
  ~PoolMetrics();
  PoolMetrics(const PoolMetrics&) = delete;
  PoolMetrics& operator=(const PoolMetrics&) = delete;

  void set_max(std::size_t max_connections) { max_.set(max_connections); }
  void update(std::size_t connections, std::size_t idle);

 private:
  struct Share {
    void set(std::size_t next);

    telemetry::Gauge gauge;
    std::size_t count = 0;
  };

  Share max_;
  Share connections_;
  Share idle_;
};

}  // namespace skerry::sql::internal
