// SPDX-License-Identifier: Apache-2.0
//
// `skerry kafka` runs the event broker on its own.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "platform/kafka/broker_limits.h"
#include "platform/standalone/server_command.h"

namespace skerry::platform {

struct KafkaCommand : ServerCommand {
  /// Advertised "host:port". If empty, the address that the client connected to.
  std::string advertise;
  bool auto_create_topics = true;
  std::int32_t default_partitions = 1;
  /// Topic defaults; negative means unlimited.
  std::int64_t retention_ms = std::chrono::milliseconds(std::chrono::days(7)).count();
  std::int64_t retention_bytes = -1;
  /// Sync before acknowledging. Otherwise a power failure loses acknowledged data that is only in the page cache.
  bool flush = true;
  /// How long a new group waits for more members.
  std::int64_t group_initial_delay_ms = 3000;
  /// Time between two rounds of retention and compaction.
  std::int64_t maintenance_interval_ms = 30'000;
  kafka::BrokerLimits limits = {};
  /// Require a login. Implied by `users_file`, which has lines of NAME=PASSWORD.
  bool sasl = false;
  std::string users_file = {};
  std::vector<std::string> super_users = {};
};

int run_kafka(const KafkaCommand& command);

}  // namespace skerry::platform
