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

/// So many instances of a service share the work of a topic at the most.
inline constexpr std::int32_t kTopicPartitions = 4;

/// Makes the topics that are missing; others stay as they are. Waits as long as no broker answers, until it is
/// cancelled. A broker that does not let it make topics is left to make them itself.
/// The `skerry.topic.*` properties set partitions, replication and topic settings.
skerry::Task<> ensure_topics(std::string brokers, std::vector<std::string> topics,
                             skerry::kafka::Properties properties = {});

}  // namespace shop
