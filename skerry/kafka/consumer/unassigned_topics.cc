// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/consumer/unassigned_topics.h"

#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <span>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/librdkafka/errors.h"

namespace skerry::kafka::internal {
namespace {

// Short, because the request cannot be cancelled and so may delay a stop.
constexpr int kMetadataTimeoutMs = 1000;

// Asking for a single topic needs a topic handle, after which librdkafka looks a missing topic up every second for as
// long as the client lives.
Result<std::vector<std::string>> with_partitions(rd_kafka_s* client, const std::vector<std::string>& topics) {
  const struct rd_kafka_metadata* metadata = nullptr;
  const auto code = rd_kafka_metadata(client, /*all_topics=*/1, nullptr, &metadata, kMetadataTimeoutMs);
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return fail(to_error(code, "list topics"));
  std::vector<std::string> found;
  for (const auto& topic : std::span(metadata->topics, static_cast<std::size_t>(metadata->topic_cnt))) {
    if (topic.partition_cnt > 0 && std::ranges::find(topics, topic.topic) != topics.end()) {
      found.emplace_back(topic.topic);
    }
  }
  rd_kafka_metadata_destroy(metadata);
  return found;
}

}  // namespace

Task<std::vector<std::string>> unassigned_topics(std::shared_ptr<Instance> consumer, ConsumerOptions options,
                                                 std::vector<std::string> topics) {
  auto look_up = [consumer = std::move(consumer), topics = std::move(topics)]() mutable {
    // Release it here and not on the worker: this may be the last reference.
    const std::shared_ptr<Instance> used = std::move(consumer);
    return with_partitions(used->get(), topics);
  };
  std::vector<std::string> left = co_await blocking(std::move(look_up));
  if (left.empty()) co_return left;

  // Not with the consumer's client: one whose request to the coordinator has timed out must be replaced.
  const auto admin = co_await Admin::create({.connection = options.connection});
  const GroupDescription group = co_await admin->describe_group(options.group);
  if (group.state != "Stable") co_return Error::unavailable("group {} is rebalancing", options.group);
  for (const GroupMember& member : group.members) {
    for (const TopicPartition& partition : member.partitions) std::erase(left, partition.topic);
  }
  co_return left;
}

}  // namespace skerry::kafka::internal
