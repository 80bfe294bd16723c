// SPDX-License-Identifier: Apache-2.0
//
// Creates the shop's topics (examples/shop/proto/events.proto) before they are used. A consumer group that subscribes
// to a topic that does not exist yet takes several seconds to discover it.
//
//   co_await ensure_topics(app.kafka(), {"shop.payment.commands", "shop.payment"}, app.kafka_properties());
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/kafka/properties.h"

namespace shop {

/// Maximum number of service instances that can share a topic's work.
inline constexpr std::int32_t kTopicPartitions = 4;

/// Creates missing topics and leaves existing ones unchanged. Waits for a broker until cancelled. If the broker denies
/// topic creation, relies on it to auto-create them. The `skerry.topic.*` properties set partitions, replication and
/// topic settings.
skerry::Task<> ensure_topics(std::string brokers, std::vector<std::string> topics,
                             skerry::kafka::Properties properties = {});

}  // namespace shop
