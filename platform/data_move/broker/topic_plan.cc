// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/broker/topic_plan.h"

#include <algorithm>

#include "platform/kafka/log_options.h"

namespace skerry::platform::data_move {
namespace {

constexpr platform::kafka::log::TopicDefaults kEmbeddedDefaults;
// The limit applies to the batch around a record.
constexpr std::int64_t kBatchOverheadBytes = 64 * 1024;

// Dead letters, redrives, dead tasks and pauses.
bool is_permanent(const skerry::kafka::TopicSpec& topic) {
  const auto is_unlimited = [&topic](const char* name) {
    return topic.config.contains(name) && topic.config.at(name) == "-1";
  };
  return topic.name.ends_with(".dlq") || topic.name.ends_with(".retry") ||
         (is_unlimited("retention.ms") && is_unlimited("retention.bytes"));
}

}  // namespace

Result<skerry::kafka::TopicSpec> plan_topic(const skerry::kafka::TopicSpec& source,
                                            const skerry::kafka::Properties& properties,
                                            std::int64_t max_message_bytes) {
  Result<skerry::kafka::TopicSpec> planned = skerry::kafka::configure_topic(
      {.name = source.name}, properties,
      is_permanent(source) ? skerry::kafka::kDeadLetterPropertyPrefix : skerry::kafka::kTopicPropertyPrefix);
  if (!planned) return planned;
  planned->partitions = source.partitions;
  for (const auto& [name, value] : source.config) planned->config[name] = value;
  planned->config.try_emplace("retention.ms", std::to_string(kEmbeddedDefaults.retention.count()));
  if (max_message_bytes > kEmbeddedDefaults.max_message_bytes) {
    planned->config.try_emplace("max.message.bytes", std::to_string(max_message_bytes));
  }
  return planned;
}

TopicConfig while_copying(TopicConfig config, std::int64_t largest_record_bytes) {
  config["cleanup.policy"] = "delete";
  config["retention.ms"] = "-1";
  config["retention.bytes"] = "-1";
  config["message.timestamp.type"] = "CreateTime";
  config["max.message.bytes"] = std::to_string(std::clamp<std::int64_t>(largest_record_bytes + kBatchOverheadBytes,
                                                                        kEmbeddedDefaults.max_message_bytes,
                                                                        platform::kafka::log::kMaxBatchBytes));
  return config;
}

TopicConfig after_copying(TopicConfig planned, TopicConfig present) {
  for (const auto& temporary : while_copying({}, 0)) present.erase(temporary.first);
  planned.merge(present);
  return planned;
}

}  // namespace skerry::platform::data_move
