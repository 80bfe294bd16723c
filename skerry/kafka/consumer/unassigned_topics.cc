// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/consumer/unassigned_topics.h"

#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <span>

#include "skerry/kafka/librdkafka/errors.h"

namespace skerry::kafka::internal {
namespace {

// Asking for a single topic needs a topic handle, after which librdkafka looks a missing topic up every second for as
// long as the client lives.
Result<std::vector<std::string>> with_partitions(rd_kafka_s* client, const std::vector<std::string>& topics,
                                                 int limit_ms) {
  const struct rd_kafka_metadata* metadata = nullptr;
  const auto code = rd_kafka_metadata(client, /*all_topics=*/1, nullptr, &metadata, limit_ms);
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

EventPtr ask_for_group(rd_kafka_s* client, const std::string& group, int limit_ms) {
  const QueuePtr queue(rd_kafka_queue_new(client));
  rd_kafka_AdminOptions_t* options = rd_kafka_AdminOptions_new(client, RD_KAFKA_ADMIN_OP_DESCRIBECONSUMERGROUPS);
  rd_kafka_AdminOptions_set_request_timeout(options, limit_ms, nullptr, 0);
  const char* name = group.c_str();
  rd_kafka_DescribeConsumerGroups(client, &name, 1, options, queue.get());
  rd_kafka_AdminOptions_destroy(options);
  return EventPtr(rd_kafka_queue_poll(queue.get(), 2 * limit_ms));
}

}  // namespace

Result<std::vector<std::string>> unassigned_topics(rd_kafka_s* client, const std::string& group,
                                                   const std::vector<std::string>& topics,
                                                   std::chrono::milliseconds limit) {
  const int limit_ms = static_cast<int>(limit.count());
  Result<std::vector<std::string>> existing = with_partitions(client, topics, limit_ms);
  if (!existing) return existing;
  std::vector<std::string> left = *std::move(existing);
  if (left.empty()) return left;

  const std::string what = "describe group " + group;
  const EventPtr event = ask_for_group(client, group, limit_ms);
  const auto code = event ? rd_kafka_event_error(event.get()) : RD_KAFKA_RESP_ERR__TIMED_OUT;
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return fail(to_error(code, what));
  std::size_t count = 0;
  const auto* const* groups =
      rd_kafka_DescribeConsumerGroups_result_groups(rd_kafka_event_DescribeConsumerGroups_result(event.get()), &count);
  if (count == 0) return fail(Error::internal("{}: the broker's response is empty", what));
  if (const rd_kafka_error_t* error = rd_kafka_ConsumerGroupDescription_error(groups[0])) {
    return fail(to_error(rd_kafka_error_code(error), what));
  }
  if (rd_kafka_ConsumerGroupDescription_state(groups[0]) != RD_KAFKA_CONSUMER_GROUP_STATE_STABLE) {
    return fail(Error::unavailable("group {} is rebalancing", group));
  }
  for (std::size_t i = 0; i < rd_kafka_ConsumerGroupDescription_member_count(groups[0]); ++i) {
    const auto* assignment =
        rd_kafka_MemberDescription_assignment(rd_kafka_ConsumerGroupDescription_member(groups[0], i));
    const rd_kafka_topic_partition_list_t* owned = rd_kafka_MemberAssignment_partitions(assignment);
    for (int j = 0; owned != nullptr && j < owned->cnt; ++j) std::erase(left, owned->elems[j].topic);
  }
  return left;
}

}  // namespace skerry::kafka::internal
