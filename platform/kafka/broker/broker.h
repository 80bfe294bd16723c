// SPDX-License-Identifier: Apache-2.0
//
// Broker holds what all request handlers share: the log, the groups, the settings and the metrics. As the only node, it
// leads every partition and coordinates every group. Handlers run concurrently on all workers, so everything they share
// is thread-safe.
//
//   Broker broker(store, groups, {.auto_create_topics = true}, "cluster-id", metrics, users);
//   MetadataResponse response = co_await handle(broker, caller, MetadataRequest());
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "platform/kafka/broker/broker_metrics.h"
#include "platform/kafka/broker/topic_ids.h"
#include "platform/kafka/broker/users.h"
#include "platform/kafka/group/group_coordinator.h"
#include "platform/kafka/log/log_store.h"
#include "platform/kafka/protocol/errors.h"
#include "platform/kafka/sasl/login.h"
#include "skerry/net/address.h"

namespace skerry::platform::kafka {

inline constexpr std::int32_t kNodeId = 1;
/// Hard limit on the size of a Fetch response beyond its first batch, regardless of the request (Kafka's broker-side
/// fetch.max.bytes).
inline constexpr std::int64_t kMaxFetchBytes = 55 * 1024 * 1024;
/// Hard limit on a Fetch's wait time, after which its connection is checked again.
inline constexpr std::chrono::minutes kMaxFetchWait{5};
/// Maximum partitions per topic in a CreateTopics or CreatePartitions request.
inline constexpr std::int32_t kMaxPartitionsPerTopic = 10'000;

struct BrokerOptions {
  /// For auto-created topics and CreateTopics requests without a partition count.
  std::int32_t default_partitions = 1;
  /// Create a topic when it is requested by name or produced to.
  bool auto_create_topics = true;
  /// See ServerOptions.
  std::function<std::string(const std::string&)> refuse_topic = nullptr;
  /// Advertised address. If unset, the address that the client connected to.
  std::optional<net::HostPort> advertise = std::nullopt;
  log::TopicDefaults topic_defaults = {};
};

struct Broker {
  /// All outlive the broker.
  log::LogStore& store;
  GroupCoordinator& groups;
  const BrokerOptions options;
  const std::string cluster_id;
  BrokerMetrics& metrics;
  Users& users;
  const TopicIds topic_ids = TopicIds(cluster_id);
};

/// The requesting client and the API version.
struct Caller {
  std::int16_t version = 0;
  std::string client_id;
  /// The client's IP address.
  std::string client_host;
  /// The address that the client has connected to.
  net::HostPort local;
  /// The connection's login; null if the broker requires none.
  sasl::Login* login = nullptr;
};

/// The broker address to advertise to the caller.
inline net::HostPort advertised(const Broker& broker, const Caller& caller) {
  return broker.options.advertise.value_or(caller.local);
}

/// Fails with POLICY_VIOLATION if BrokerOptions::refuse_topic is set.
inline Result<> may_create_topic(const Broker& broker, const std::string& name) {
  if (!broker.options.refuse_topic) return {};
  return fail(protocol::kafka_error(protocol::ErrorCode::kPolicyViolation, "{}", broker.options.refuse_topic(name)));
}

/// Returns the topic, creating it if it is missing and auto-creation is enabled. Errors: those of
/// LogStore::create_topic, UNKNOWN_TOPIC_OR_PARTITION.
Task<log::Topic> find_or_create_topic(Broker& broker, std::string name);

/// The name of the topic with this id, if it exists.
std::optional<std::string> find_topic_name(const Broker& broker, const protocol::Uuid& uuid);

}  // namespace skerry::platform::kafka
