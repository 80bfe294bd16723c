// SPDX-License-Identifier: Apache-2.0
//
// The limits of the broker that operators set: the flags of `skerry kafka` and the keys under `platform.broker`.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

#include "platform/kafka/group_options.h"
#include "platform/kafka/log_options.h"

namespace skerry::platform::kafka {

struct BrokerLimits {
  std::size_t max_connections = 10'000;
  std::size_t max_topics = log::LogLimits().max_topics;
  std::size_t max_partitions = log::LogLimits().max_partitions;
  std::size_t max_groups = log::LogLimits().max_groups;
  std::size_t max_group_members = GroupOptions().max_members;
  std::size_t max_offsets = log::LogLimits().max_offsets;
  std::size_t max_producers = log::LogLimits().max_producers;
  std::size_t max_message_bytes = static_cast<std::size_t>(log::TopicDefaults().max_message_bytes);
  std::size_t max_unread_bytes = log::LogLimits().max_unread_bytes;
};

struct LimitSetting {
  std::string_view key;
  std::size_t BrokerLimits::* value;
  std::size_t upper_bound;
  std::string_view description;
};

/// At the upper bounds, a checkpoint has at most 18 MB of topics and partitions, 68 MB of offsets, 45 MB of producers
/// and 9 MB of users. That leaves 27 MB of disk::kMaxFrameBytes for the settings of topics.
inline constexpr LimitSetting kLimitSettings[] = {
    {"max_connections", &BrokerLimits::max_connections, 10'000'000, "The most open connections."},
    {"max_topics", &BrokerLimits::max_topics, 50'000, "The most topics."},
    {"max_partitions", &BrokerLimits::max_partitions, 200'000, "The most partitions of all topics."},
    {"max_groups", &BrokerLimits::max_groups, 100'000, "The most consumer groups."},
    {"max_group_members", &BrokerLimits::max_group_members, 10'000, "The most members of one group."},
    {"max_offsets", &BrokerLimits::max_offsets, 400'000, "The most committed offsets, one per group and partition."},
    {"max_producers", &BrokerLimits::max_producers, 300'000, "The most idempotent producers, counted per partition."},
    {"max_message_bytes", &BrokerLimits::max_message_bytes, log::kMaxBatchBytes,
     "The largest record batch, unless the topic sets max.message.bytes."},
    {"max_unread_bytes", &BrokerLimits::max_unread_bytes, std::size_t{1} << 50,
     "How much a topic keeps past its retention for groups that have not read it, before it refuses producers."}};

/// "--max-topics" for "max_topics".
inline std::string limit_flag(std::string_view key) {
  std::string flag = fmt::format("--{}", key);
  std::ranges::replace(flag, '_', '-');
  return flag;
}

/// The next step for whoever reaches the limit.
inline std::string limit_advice(std::string_view key) {
  return fmt::format("raise platform.broker.{}, or run `skerry kafka` with a higher {}", key, limit_flag(key));
}

}  // namespace skerry::platform::kafka
