// SPDX-License-Identifier: Apache-2.0
//
// The consumer's calls to librdkafka, and conversions to and from its types.
#pragma once

#include <vector>

#include "skerry/base/result.h"
#include "skerry/kafka/consumer.h"
#include "skerry/kafka/librdkafka/instance.h"
#include "skerry/kafka/librdkafka/library.h"
#include "skerry/kafka/librdkafka/settings.h"

namespace skerry::kafka::internal {

/// Returns INVALID_ARGUMENT for invalid options.
Result<> check_options(const ConsumerOptions& options);
Settings settings_of(const ConsumerOptions& options);
/// The RD_KAFKA_EVENT_* flags that a consumer enables.
int consumer_events();

/// The functions below block until librdkafka's thread responds; committed() blocks for up to its timeout.
Result<> subscribe(rd_kafka_s* client, const std::vector<std::string>& topics);
/// Leaves the group and joins it again. Joining alone starts a rebalance only if this member is the leader.
Result<> rejoin(rd_kafka_s* client, const std::vector<std::string>& topics);
/// Starts consuming exactly these partitions.
Result<> assign(rd_kafka_s* client, const std::vector<TopicPartition>& partitions);
/// Stops consuming all partitions.
Result<> unassign(rd_kafka_s* client);
Result<std::vector<PartitionOffset>> committed(rd_kafka_s* client, const std::vector<TopicPartition>& partitions,
                                               std::chrono::milliseconds limit);

}  // namespace skerry::kafka::internal
