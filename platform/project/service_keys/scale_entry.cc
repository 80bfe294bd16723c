// SPDX-License-Identifier: Apache-2.0
#include "platform/project/scale_entry.h"

#include "platform/settings/fields.h"

namespace skerry::platform {
namespace {

constexpr std::uint32_t kMaxScaleCount = 1'000'000;
constexpr std::size_t kMaxLagTopics = 100;
constexpr std::chrono::milliseconds kMinScaleDuration{10};
constexpr std::chrono::hours kMaxScaleDuration{24};

void add_count(Fields& fields, std::string_view key, std::uint32_t& value, std::uint32_t most, std::string_view text) {
  fields.add(key, value, text);
  if (value < 1 || value > most) fields.refuse(key, fmt::format("expected 1 to {}", most));
}

void add_scale_duration(Fields& fields, std::string_view key, std::chrono::milliseconds& value, std::string_view text) {
  fields.add(key, value, text);
  if (value >= kMinScaleDuration && value <= kMaxScaleDuration) return;
  fields.refuse(key, "expected a duration with a unit, from 10ms to 24h, such as 30s");
}

}  // namespace

void LagEntry::declare(Fields& fields) {
  const bool has_topics =
      fields.add("topics", topics,
                 "The topics whose waiting events count. Those that a sidecar subscribes to are added with `min: 0`. "
                 "For a work queue on Kafka, name the queue, and `QUEUE.workers` as the `group`.");
  if (fields.add("topic", topics, "Another name for `topics`.") && has_topics) {
    fields.refuse("topic", "conflicts with `topics`; keep one of them");
  }
  if (topics.empty() || topics.size() > kMaxLagTopics) {
    fields.refuse("topics", fmt::format("expected 1 to {} topics", kMaxLagTopics));
  }
  for (const std::string& topic : topics) {
    constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    if (!topic.empty() && topic.find_first_not_of(kAllowed) == std::string::npos) continue;
    fields.refuse("topics", "expected names of letters, digits, ., _ and -; write several as [a, b]");
  }
  const SettingValue name =
      fields.custom<std::string>("group", "The consumer group. Defaults to the service's `data_name`.");
  // Anything but a text leaves the default in place.
  group = name.with(&ReadingRules::is_unused, !name.is_text()).text();
  add_count(
      fields, "threshold", threshold, kMaxScaleCount,
      "The waiting events that one instance is meant to handle. There is at most one instance for each partition.");
  fields.skip_empty_texts();
  add_scale_duration(fields, "interval", interval, "How often the waiting events are counted.");
}

void ScaleEntry::declare(Fields& fields) {
  fields.add("min", min, "The fewest instances; with 0, an idle service stops.");
  add_count(fields, "max", max, kMaxInstances, "The most instances.");
  if (min > max) fields.refuse("min", fmt::format("expected at most max, which is {}", max));
  add_count(fields, "concurrency", concurrency, kMaxScaleCount,
            "The most requests in flight per instance. The gateway makes further ones wait. Streams and WebSockets "
            "count until they end. Calls from other services are not limited.");
  add_count(fields, "target_utilization", target_utilization, 100, "The percentage of `concurrency` to aim for.");
  add_count(fields, "max_waiting", max_waiting, kMaxScaleCount, "The most requests that wait for an instance.");
  fields.skip_empty_texts();
  add_scale_duration(fields, "start_timeout", start_timeout,
                     "How long a request waits for an instance. The route's `deadline` starts afterwards. A process "
                     "that hangs at its start is replaced after twice this time.");
  add_scale_duration(fields, "idle_timeout", idle_timeout, "How long the last instance runs without work.");
  add_scale_duration(fields, "window", window,
                     "The time over which the load is averaged. A burst is noticed within a tenth of it, and instances "
                     "stay until a whole one has not needed them.");
  const SettingValue events = fields.custom<LagEntry>("lag", "Also scales by the events that wait for the service.");
  if (events.is_written()) read_setting(events, lag.emplace());
}

ScalePolicy ScaleEntry::policy() const {
  const LagEntry events = lag.value_or(LagEntry());
  return {.min = min,
          .max = max,
          .concurrency = concurrency,
          .target_utilization = target_utilization,
          .lag_threshold = events.threshold,
          .max_waiting = max_waiting,
          .start_timeout = start_timeout,
          .idle_timeout = idle_timeout,
          .window = window,
          .lag_interval = events.interval};
}

}  // namespace skerry::platform
