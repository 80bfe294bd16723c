// SPDX-License-Identifier: Apache-2.0
//
// Topic configuration under Kafka's names. The settings in EffectiveConfig take effect. Some accept only the value that
// describes this store, such as compression.type=producer. The rest tune Kafka's file layout. Because scripts and tools
// set them, any value that Kafka accepts is stored and reported, but has no effect.
//
//   for (const ConfigEntry& entry : describe_configs(topic.configs, options.defaults)) ...
//   Result<EffectiveConfig> config = parse_configs({{"retention.ms", "60000"}}, options.defaults);
//
// Source: "Topic Configs" of the Kafka documentation, https://kafka.apache.org/documentation/#topicconfigs. Pure.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "platform/kafka/log/types.h"
#include "platform/kafka/log_options.h"
#include "skerry/base/result.h"

namespace skerry::platform::kafka::log {

/// The settings of a compacted topic.
struct CompactionConfig {
  std::chrono::milliseconds delete_retention{};  // delete.retention.ms
  std::chrono::milliseconds min_lag{};           // min.compaction.lag.ms
  std::chrono::milliseconds max_lag{};           // max.compaction.lag.ms
  double min_dirty_ratio = 0;                    // min.cleanable.dirty.ratio
  /// segment.ms and segment.bytes: the newest segment, which is never compacted, is closed when the partition's records
  /// in it are this old or this large.
  std::chrono::milliseconds segment_age{};
  std::int64_t segment_bytes = 0;
  friend bool operator==(const CompactionConfig&, const CompactionConfig&) = default;
};

/// A topic's effective configuration.
struct EffectiveConfig {
  std::chrono::milliseconds retention{};  // negative: unlimited
  std::int64_t retention_bytes = -1;      // negative: unlimited
  std::int32_t max_message_bytes = 0;
  /// cleanup.policy has "delete". Without it, retention does not apply.
  bool deletes = true;
  /// Set if cleanup.policy has "compact".
  std::optional<CompactionConfig> compaction = std::nullopt;
  friend bool operator==(const EffectiveConfig&, const EffectiveConfig&) = default;
};

/// Errors: kInvalidConfig for an unknown name or an out-of-range or unsupported value. The message includes both, and
/// the accepted values.
Result<EffectiveConfig> parse_configs(const TopicConfigs& configs, const TopicDefaults& defaults);

/// Whether cleanup.policy has "compact". Cheaper than parse_configs.
bool is_compacted(const TopicConfigs& configs);

struct ConfigEntry {
  /// Kafka's numbers for the type in DescribeConfigs.
  enum class Type : std::int8_t { kBoolean = 1, kString = 2, kInt = 3, kLong = 5, kDouble = 6, kList = 7 };
  std::string name;
  std::string value;
  bool is_default = true;
  Type type = Type::kString;
  friend bool operator==(const ConfigEntry&, const ConfigEntry&) = default;
};

/// Returns all configs, by name, with their effective values. Precondition: parse_configs accepts `configs`.
std::vector<ConfigEntry> describe_configs(const TopicConfigs& configs, const TopicDefaults& defaults);

}  // namespace skerry::platform::kafka::log
