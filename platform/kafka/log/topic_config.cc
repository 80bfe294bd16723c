// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/log/topic_config.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <string_view>

#include "platform/kafka/log/errors.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::kafka::log {
namespace {

using Type = ConfigEntry::Type;

constexpr std::string_view kCleanupPolicy = "cleanup.policy";
constexpr std::string_view kRetention = "retention.ms";
constexpr std::string_view kRetentionBytes = "retention.bytes";
constexpr std::string_view kMaxMessageBytes = "max.message.bytes";

struct FixedConfig {
  std::string_view name;
  std::string_view value;
  Type type;
};

// Configs whose values are fixed in this store.
constexpr std::array kFixedConfigs = {
    FixedConfig{"compression.type", "producer", Type::kString},
    FixedConfig{"message.timestamp.type", "CreateTime", Type::kString},
    FixedConfig{"min.insync.replicas", "1", Type::kInt},
};

struct NumberConfig {
  std::string_view name;
  std::int64_t least;
  std::int64_t most;
  Type type;
};

constexpr std::int64_t kAnyNumber = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t kAnyInt = std::numeric_limits<std::int32_t>::max();
constexpr std::array kNumberConfigs = {
    NumberConfig{kRetention, -1, kAnyNumber, Type::kLong},
    NumberConfig{kRetentionBytes, -1, kAnyNumber, Type::kLong},
    NumberConfig{kMaxMessageBytes, 0, kMaxBatchBytes, Type::kInt},
};

// Kafka's file and compaction configs. Only those in CompactionConfig have an effect, and only on compacted topics.
struct KeptConfig {
  NumberConfig allowed;
  std::string_view value;  // Kafka's default
};
constexpr std::string_view kLongest = "9223372036854775807";
constexpr std::array kKeptConfigs = {
    KeptConfig{{"compression.gzip.level", -1, 9, Type::kInt}, "-1"},
    KeptConfig{{"compression.lz4.level", 1, 17, Type::kInt}, "9"},
    KeptConfig{{"compression.zstd.level", -131072, 22, Type::kInt}, "3"},
    KeptConfig{{"delete.retention.ms", 0, kAnyNumber, Type::kLong}, "86400000"},
    KeptConfig{{"file.delete.delay.ms", 0, kAnyNumber, Type::kLong}, "60000"},
    KeptConfig{{"flush.messages", 1, kAnyNumber, Type::kLong}, kLongest},
    KeptConfig{{"flush.ms", 0, kAnyNumber, Type::kLong}, kLongest},
    KeptConfig{{"index.interval.bytes", 0, kAnyInt, Type::kInt}, "4096"},
    KeptConfig{{"max.compaction.lag.ms", 1, kAnyNumber, Type::kLong}, kLongest},
    KeptConfig{{"message.downconversion.enable", 0, 0, Type::kBoolean}, "true"},
    KeptConfig{{"message.timestamp.after.max.ms", 0, kAnyNumber, Type::kLong}, kLongest},
    KeptConfig{{"message.timestamp.before.max.ms", 0, kAnyNumber, Type::kLong}, kLongest},
    KeptConfig{{"message.timestamp.difference.max.ms", 0, kAnyNumber, Type::kLong}, kLongest},
    KeptConfig{{"min.cleanable.dirty.ratio", 0, 1, Type::kDouble}, "0.5"},
    KeptConfig{{"min.compaction.lag.ms", 0, kAnyNumber, Type::kLong}, "0"},
    KeptConfig{{"preallocate", 0, 0, Type::kBoolean}, "false"},
    KeptConfig{{"segment.bytes", 14, kAnyInt, Type::kInt}, "1073741824"},
    KeptConfig{{"segment.index.bytes", 4, kAnyInt, Type::kInt}, "10485760"},
    KeptConfig{{"segment.jitter.ms", 0, kAnyNumber, Type::kLong}, "0"},
    KeptConfig{{"segment.ms", 1, kAnyNumber, Type::kLong}, "604800000"},
    KeptConfig{{"unclean.leader.election.enable", 0, 0, Type::kBoolean}, "false"},
};

Error invalid(std::string message) { return make_kafka_error(ErrorCode::kInvalidConfig, std::move(message)); }

void apply(EffectiveConfig& config, std::string_view name, std::int64_t value) {
  if (name == kRetention) config.retention = std::chrono::milliseconds(value);
  if (name == kRetentionBytes) config.retention_bytes = value;
  if (name == kMaxMessageBytes) config.max_message_bytes = static_cast<std::int32_t>(value);
}

std::int64_t number_of(const EffectiveConfig& config, std::string_view name) {
  if (name == kRetention) return config.retention.count();
  if (name == kRetentionBytes) return config.retention_bytes;
  return config.max_message_bytes;
}

Result<> check_number(const NumberConfig& allowed, std::string_view value) {
  const auto number = parse_number(value);
  if (number && *number >= allowed.least && *number <= allowed.most) return {};
  return fail(
      invalid(fmt::format("{}={} is not a number from {} to {}", allowed.name, value, allowed.least, allowed.most)));
}

Result<> check_kept(const NumberConfig& allowed, std::string_view value) {
  if (allowed.type == Type::kBoolean) {
    if (value == "true" || value == "false") return {};
    return fail(invalid(fmt::format("{}={} is invalid; use true or false", allowed.name, value)));
  }
  if (allowed.type != Type::kDouble) return check_number(allowed, value);
  const auto number = parse_number<double>(value);
  if (number && *number >= static_cast<double>(allowed.least) && *number <= static_cast<double>(allowed.most))
    return {};
  return fail(
      invalid(fmt::format("{}={} is not a number from {} to {}", allowed.name, value, allowed.least, allowed.most)));
}

struct CleanupPolicy {
  bool deletes = false;
  bool compacts = false;
};

std::optional<CleanupPolicy> parse_policy(std::string_view list) {
  CleanupPolicy policy;
  while (true) {
    const std::size_t comma = list.find(',');
    const std::string_view word = trim(list.substr(0, comma), " ");
    if (word != "delete" && word != "compact") return std::nullopt;
    (word == "delete" ? policy.deletes : policy.compacts) = true;
    if (comma == std::string_view::npos) return policy;
    list.remove_prefix(comma + 1);
  }
}

// Precondition: the configs are valid.
CompactionConfig compaction_of(const TopicConfigs& configs) {
  const auto text = [&](const std::string& name) -> std::string_view {
    if (const auto set = configs.find(name); set != configs.end()) return set->second;
    return std::ranges::find(kKeptConfigs, name, [](const KeptConfig& kept) { return kept.allowed.name; })->value;
  };
  const auto time = [&](const std::string& name) { return std::chrono::milliseconds(*parse_number(text(name))); };
  return {.delete_retention = time("delete.retention.ms"),
          .min_lag = time("min.compaction.lag.ms"),
          .max_lag = time("max.compaction.lag.ms"),
          .min_dirty_ratio = *parse_number<double>(text("min.cleanable.dirty.ratio")),
          .segment_age = time("segment.ms"),
          .segment_bytes = *parse_number(text("segment.bytes"))};
}

Result<> parse_one(const std::string& name, const std::string& value, EffectiveConfig& config) {
  if (name == kCleanupPolicy) {
    const std::optional<CleanupPolicy> policy = parse_policy(value);
    if (!policy)
      return fail(invalid(fmt::format("{}={} is invalid; use delete, compact or compact,delete", name, value)));
    config.deletes = policy->deletes;
    return {};
  }
  if (auto fixed = std::ranges::find(kFixedConfigs, name, &FixedConfig::name); fixed != kFixedConfigs.end()) {
    if (value == fixed->value) return {};
    return fail(
        invalid(fmt::format("{}={} is not supported; the only supported value is {}", name, value, fixed->value)));
  }
  const auto name_of = [](const KeptConfig& kept) { return kept.allowed.name; };
  if (auto kept = std::ranges::find(kKeptConfigs, name, name_of); kept != kKeptConfigs.end())
    return check_kept(kept->allowed, value);
  const auto known = std::ranges::find(kNumberConfigs, name, &NumberConfig::name);
  if (known == kNumberConfigs.end()) return fail(invalid(fmt::format("unknown topic configuration {}", name)));
  if (auto checked = check_number(*known, value); !checked) return checked;
  apply(config, name, *parse_number(value));
  return {};
}

EffectiveConfig effective_defaults(const TopicDefaults& defaults) {
  return {.retention = defaults.retention,
          .retention_bytes = defaults.retention_bytes,
          .max_message_bytes = defaults.max_message_bytes};
}

}  // namespace

Result<EffectiveConfig> parse_configs(const TopicConfigs& configs, const TopicDefaults& defaults) {
  EffectiveConfig config = effective_defaults(defaults);
  for (const auto& [name, value] : configs)
    if (auto parsed = parse_one(name, value, config); !parsed) return fail(std::move(parsed));
  if (!is_compacted(configs)) return config;
  config.compaction = compaction_of(configs);
  if (config.compaction->max_lag < config.compaction->min_lag)
    return fail(invalid("max.compaction.lag.ms must not be less than min.compaction.lag.ms"));
  return config;
}

bool is_compacted(const TopicConfigs& configs) {
  const auto set = configs.find(std::string(kCleanupPolicy));
  return set != configs.end() && parse_policy(set->second).value_or(CleanupPolicy()).compacts;
}

std::vector<ConfigEntry> describe_configs(const TopicConfigs& configs, const TopicDefaults& defaults) {
  std::vector<ConfigEntry> entries;
  const EffectiveConfig fallback = effective_defaults(defaults);
  const auto add = [&](std::string_view name, std::string_view value, Type type) {
    const auto set = configs.find(std::string(name));
    const bool is_default = set == configs.end();
    entries.push_back({std::string(name), is_default ? std::string(value) : set->second, is_default, type});
  };
  add(kCleanupPolicy, "delete", Type::kList);
  for (const FixedConfig& fixed : kFixedConfigs) add(fixed.name, fixed.value, fixed.type);
  for (const KeptConfig& kept : kKeptConfigs) add(kept.allowed.name, kept.value, kept.allowed.type);
  for (const NumberConfig& number : kNumberConfigs)
    add(number.name, std::to_string(number_of(fallback, number.name)), number.type);
  std::ranges::sort(entries, {}, &ConfigEntry::name);
  return entries;
}

}  // namespace skerry::platform::kafka::log
