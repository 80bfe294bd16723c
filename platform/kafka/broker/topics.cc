// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <set>
#include <utility>

#include "platform/kafka/broker/handlers.h"
#include "platform/kafka/log/topic_config.h"
#include "platform/kafka/protocol/errors.h"

namespace skerry::platform::kafka {
namespace {

using protocol::CreateTopicsRequest;
using protocol::CreateTopicsResponse;
using protocol::ErrorCode;
using protocol::kafka_error;

constexpr std::int32_t kBrokerDefault = -1;
/// The cluster has a single node.
constexpr std::int16_t kReplicationFactor = 1;

// Returns the partition count of a manual assignment. All partitions must be on this node, with no gaps.
Result<std::int32_t> count_assigned(const std::vector<CreateTopicsRequest::Assignment>& assignments) {
  std::set<std::int32_t> indexes;
  for (const CreateTopicsRequest::Assignment& assignment : assignments) {
    if (assignment.broker_ids != std::vector{kNodeId}) {
      return fail(kafka_error(ErrorCode::kInvalidReplicaAssignment,
                              "every partition must be assigned to broker {}, the only broker", kNodeId));
    }
    indexes.insert(assignment.partition_index);
  }
  const auto count = static_cast<std::int32_t>(assignments.size());
  if (indexes.size() != assignments.size() || *indexes.begin() != 0 || *indexes.rbegin() != count - 1)
    return fail(
        kafka_error(ErrorCode::kInvalidReplicaAssignment, "assigned partitions must be numbered from 0 without gaps"));
  return count;
}

Result<std::int32_t> partitions_of(const CreateTopicsRequest::Topic& topic, std::int32_t default_partitions) {
  if (!topic.assignments.empty()) {
    if (topic.partitions != kBrokerDefault || topic.replication_factor != kBrokerDefault) {
      return fail(
          kafka_error(ErrorCode::kInvalidRequest,
                      "specify either a replica assignment or a partition count and replication factor, not both"));
    }
    return count_assigned(topic.assignments);
  }
  if (topic.replication_factor != kBrokerDefault && topic.replication_factor != kReplicationFactor) {
    return fail(kafka_error(ErrorCode::kInvalidReplicationFactor,
                            "invalid replication factor {}: there is only one broker, so use 1",
                            topic.replication_factor));
  }
  const std::int32_t wanted = topic.partitions == kBrokerDefault ? default_partitions : topic.partitions;
  if (wanted < 1 || wanted > kMaxPartitionsPerTopic) {
    return fail(kafka_error(ErrorCode::kInvalidPartitions, "the partition count must be between 1 and {}, not {}",
                            kMaxPartitionsPerTopic, wanted));
  }
  return wanted;
}

Result<log::TopicSpec> spec_of(const CreateTopicsRequest::Topic& topic, std::int32_t default_partitions) {
  Result<std::int32_t> partitions = partitions_of(topic, default_partitions);
  if (!partitions) return fail(std::move(partitions));
  log::TopicSpec spec{.name = topic.name, .partitions = *partitions, .configs = {}};
  for (const CreateTopicsRequest::Config& config : topic.configs)
    if (config.value) spec.configs[config.name] = *config.value;
  return spec;
}

Task<log::Topic> create(Broker& broker, log::TopicSpec spec, bool validate_only) {
  co_await may_create_topic(broker, spec.name);
  if (!validate_only) co_return co_await broker.store.create_topic(std::move(spec));
  co_await broker.store.check_topic(spec);
  co_return log::Topic{.name = spec.name, .id = 0, .partitions = spec.partitions, .configs = spec.configs};
}

void describe(const Broker& broker, const log::Topic& topic, CreateTopicsResponse::Topic& answer) {
  answer.topic_id = broker.topic_ids.uuid_of(topic.id);
  answer.partitions = topic.partitions;
  answer.replication_factor = kReplicationFactor;
  answer.configs.emplace();
  for (const log::ConfigEntry& entry : log::describe_configs(topic.configs, broker.options.topic_defaults)) {
    const auto source = entry.is_default ? protocol::ConfigSource::kDefault : protocol::ConfigSource::kTopic;
    answer.configs->push_back({.name = entry.name, .value = entry.value, .source = static_cast<std::int8_t>(source)});
  }
}

// Stores an error in a response that has an error message field.
template <class Answer>
void refuse(Broker& broker, Answer& answer, const Error& error) {
  answer.error_code = protocol::error_code_of(error);
  answer.error_message = error.message();
  broker.metrics.refused(answer.error_code);
}

// On a single-node broker only the partition count matters, not the placement.
Task<> add_partitions(Broker& broker, protocol::CreatePartitionsRequest::Topic wanted, bool validate_only) {
  const std::optional<log::Topic> topic = broker.store.topic(wanted.name);
  if (!topic) co_await kafka_error(ErrorCode::kUnknownTopicOrPartition, "topic {} does not exist", wanted.name);
  if (wanted.count <= topic->partitions || wanted.count > kMaxPartitionsPerTopic) {
    co_await kafka_error(ErrorCode::kInvalidPartitions,
                         "topic {} has {} partitions; the count must increase, by at most {}, but the request adds {}",
                         wanted.name, topic->partitions, kMaxPartitionsPerTopic - topic->partitions,
                         wanted.count - topic->partitions);
  }
  if (wanted.assignments) {
    const bool all_here = std::ranges::all_of(
        *wanted.assignments, [](const auto& assignment) { return assignment.broker_ids == std::vector{kNodeId}; });
    if (!all_here || wanted.assignments->size() != static_cast<std::size_t>(wanted.count - topic->partitions)) {
      co_await kafka_error(ErrorCode::kInvalidReplicaAssignment,
                           "the assignment must name broker {} for each new partition", kNodeId);
    }
  }
  if (!validate_only) co_await broker.store.set_partitions(wanted.name, wanted.count);
}

// Fills in the name or the id, whichever the request did not give.
Task<> delete_topic(Broker& broker, protocol::DeleteTopicsResponse::Topic* topic) {
  if (topic->name.has_value() == (topic->topic_id != protocol::Uuid()))
    co_await kafka_error(ErrorCode::kInvalidRequest, "specify either the topic's name or its id");
  if (topic->name) {
    if (const auto found = broker.store.topic(*topic->name)) topic->topic_id = broker.topic_ids.uuid_of(found->id);
    co_await broker.store.delete_topic(*topic->name);
    co_return;
  }
  topic->name = find_topic_name(broker, topic->topic_id);
  if (!topic->name) co_await kafka_error(ErrorCode::kUnknownTopicId, "no topic has this id");
  co_await broker.store.delete_topic(*topic->name, *broker.topic_ids.id_of(topic->topic_id));
}

}  // namespace

Task<CreateTopicsResponse> handle(Broker& broker, Caller caller, CreateTopicsRequest request) {
  CreateTopicsResponse response;
  std::map<std::string, int> mentioned;
  for (const CreateTopicsRequest::Topic& topic : request.topics) ++mentioned[topic.name];
  for (const CreateTopicsRequest::Topic& topic : request.topics) {
    CreateTopicsResponse::Topic& answer = response.topics.emplace_back();
    answer.name = topic.name;
    if (mentioned[topic.name] > 1) {
      refuse(broker, answer, kafka_error(ErrorCode::kInvalidRequest, "duplicate topic {} in the request", topic.name));
      continue;
    }
    Result<log::TopicSpec> spec = spec_of(topic, broker.options.default_partitions);
    if (!spec) {
      refuse(broker, answer, spec.error());
      broker.metrics.report_topic_settings(caller, topic.name, spec.error());
      continue;
    }
    Result<log::Topic> made = co_await create(broker, *std::move(spec), request.validate_only).result();
    if (made) {
      if (!request.validate_only) broker.metrics.topic_created(topic.name);
      describe(broker, *made, answer);
    } else {
      refuse(broker, answer, made.error());
      broker.metrics.report_topic_settings(caller, topic.name, made.error());
    }
  }
  co_return response;
}

Task<protocol::DeleteTopicsResponse> handle(Broker& broker, Caller, protocol::DeleteTopicsRequest request) {
  protocol::DeleteTopicsResponse response;
  for (std::string& name : request.names) response.topics.push_back({.name = std::move(name)});
  for (auto& topic : request.topics)
    response.topics.push_back({.name = std::move(topic.name), .topic_id = topic.topic_id});
  for (auto& answer : response.topics) {
    const Result<> deleted = co_await delete_topic(broker, &answer).result();
    if (deleted) {
      broker.metrics.topic_deleted(answer.name.value_or(""));
    } else {
      refuse(broker, answer, deleted.error());
    }
  }
  co_return response;
}

Task<protocol::CreatePartitionsResponse> handle(Broker& broker, Caller, protocol::CreatePartitionsRequest request) {
  protocol::CreatePartitionsResponse response;
  for (const auto& topic : request.topics) {
    auto& answer = response.topics.emplace_back();
    answer.name = topic.name;
    const Result<> added = co_await add_partitions(broker, topic, request.validate_only).result();
    if (!added) refuse(broker, answer, added.error());
  }
  co_return response;
}

Task<protocol::DeleteRecordsResponse> handle(Broker& broker, Caller, protocol::DeleteRecordsRequest request) {
  protocol::DeleteRecordsResponse response;
  for (const auto& topic : request.topics) {
    auto& answer = response.topics.emplace_back();
    answer.name = topic.name;
    for (const auto& partition : topic.partitions) {
      auto& place = answer.partitions.emplace_back();
      place.index = partition.index;
      const Result<log::Offset> start =
          co_await broker.store.delete_records({topic.name, partition.index}, partition.offset).result();
      if (start) {
        place.low_watermark = *start;
      } else {
        place.error_code = protocol::error_code_of(start.error());
        broker.metrics.refused(place.error_code);
      }
    }
  }
  co_return response;
}

}  // namespace skerry::platform::kafka
