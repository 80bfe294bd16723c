// SPDX-License-Identifier: Apache-2.0
#include <utility>

#include "platform/kafka/broker/handlers.h"
#include "platform/kafka/protocol/errors.h"

namespace skerry::platform::kafka {
namespace {

using protocol::ErrorCode;
using protocol::MetadataRequest;
using protocol::MetadataResponse;

MetadataResponse::Topic describe(const Broker& broker, const log::Topic& topic) {
  MetadataResponse::Topic answer{.name = topic.name, .topic_id = broker.topic_ids.uuid_of(topic.id)};
  for (std::int32_t index = 0; index < topic.partitions; ++index) {
    answer.partitions.push_back({.index = index,
                                 .leader_id = kNodeId,
                                 .leader_epoch = log::kLeaderEpoch,
                                 .replica_nodes = {kNodeId},
                                 .isr_nodes = {kNodeId}});
  }
  return answer;
}

Task<MetadataResponse::Topic> describe_wanted(Broker& broker, std::string name, bool may_create) {
  if (const auto topic = broker.store.topic(name)) co_return describe(broker, *topic);
  // A consumer creates no topic, and would otherwise wait for one in silence.
  if (!may_create && !broker.options.refuse_topic)
    co_return MetadataResponse::Topic{.error_code = ErrorCode::kUnknownTopicOrPartition, .name = name};
  const Result<log::Topic> made = co_await find_or_create_topic(broker, name).result();
  if (made) co_return describe(broker, *made);
  co_return MetadataResponse::Topic{.error_code = protocol::error_code_of(made.error()), .name = name};
}

MetadataResponse::Topic describe_by_id(const Broker& broker, const protocol::Uuid& uuid, std::int16_t version) {
  constexpr std::int16_t kFirstVersionWithNullNames = 12;
  const std::optional<std::string> name = find_topic_name(broker, uuid);
  const std::optional<log::Topic> topic = name ? broker.store.topic(*name) : std::nullopt;
  if (topic && broker.topic_ids.uuid_of(topic->id) == uuid) return describe(broker, *topic);
  MetadataResponse::Topic answer{.error_code = ErrorCode::kUnknownTopicId, .topic_id = uuid};
  if (version < kFirstVersionWithNullNames) answer.name = "";
  return answer;
}

}  // namespace

std::optional<std::string> find_topic_name(const Broker& broker, const protocol::Uuid& uuid) {
  const std::optional<log::TopicId> id = broker.topic_ids.id_of(uuid);
  return id ? broker.store.topic_name(*id) : std::nullopt;
}

Task<log::Topic> find_or_create_topic(Broker& broker, std::string name) {
  if (auto topic = broker.store.topic(name)) co_return *std::move(topic);
  co_await may_create_topic(broker, name);
  if (!broker.options.auto_create_topics)
    co_return protocol::kafka_error(ErrorCode::kUnknownTopicOrPartition, "topic {} does not exist; create it first",
                                    name);
  Result<log::Topic> made =
      co_await broker.store.create_topic({.name = name, .partitions = broker.options.default_partitions, .configs = {}})
          .result();
  if (made) broker.metrics.topic_created(name);
  if (!made) broker.metrics.report_limit(made.error());
  // Another request may have created the topic concurrently.
  if (!made && protocol::error_code_of(made.error()) == ErrorCode::kTopicAlreadyExists)
    if (auto topic = broker.store.topic(name)) co_return *std::move(topic);
  co_return co_await std::move(made);
}

Task<MetadataResponse> handle(Broker& broker, Caller caller, MetadataRequest request) {
  const net::HostPort address = advertised(broker, caller);
  MetadataResponse response{.cluster_id = broker.cluster_id, .controller_id = kNodeId};
  response.brokers.push_back({.node_id = kNodeId, .host = address.host, .port = address.port});
  const bool all = !request.topics || (caller.version == 0 && request.topics->empty());
  if (all) {
    for (const log::Topic& topic : broker.store.topics()) response.topics.push_back(describe(broker, topic));
    co_return response;
  }
  // Before version 4, every request implies auto-creation.
  const bool may_create =
      broker.options.auto_create_topics && (caller.version < 4 || request.allow_auto_topic_creation);
  for (const MetadataRequest::Topic& topic : *request.topics) {
    if (topic.topic_id != protocol::Uuid()) {
      response.topics.push_back(describe_by_id(broker, topic.topic_id, caller.version));
    } else {
      response.topics.push_back(co_await describe_wanted(broker, topic.name.value_or(""), may_create));
    }
    const ErrorCode code = response.topics.back().error_code;
    if (code != ErrorCode::kNone) broker.metrics.refused(code);
  }
  co_return response;
}

}  // namespace skerry::platform::kafka
