// SPDX-License-Identifier: Apache-2.0
#include "platform/project/scale_entry.h"

#include <utility>

#include "platform/settings/setting_types.h"

namespace skerry::platform {
namespace {

constexpr std::uint32_t kMaxScaleCount = 1'000'000;
constexpr std::size_t kMaxLagTopics = 100;
constexpr std::chrono::milliseconds kMinScaleDuration{10};
constexpr std::chrono::hours kMaxScaleDuration{24};

Result<> check_count(std::string_view key, std::uint32_t value, std::uint32_t least, std::uint32_t most) {
  if (value >= least && value <= most) return {};
  return fail(invalid_field(key, fmt::format("expected {} to {}", least, most)));
}

Result<> check_scale_duration(std::string_view key, const std::string& text) {
  if (text.empty()) return {};
  const Result<std::chrono::milliseconds> duration = parse_duration_setting(text);
  if (duration && *duration >= kMinScaleDuration && *duration <= kMaxScaleDuration) return {};
  return fail(invalid_field(key, "expected a duration with a unit, from 10ms to 24h, such as 30s"));
}

void take_duration(const std::string& text, std::chrono::milliseconds& duration) {
  if (!text.empty()) duration = parse_duration_setting(text).value_or(duration);
}

}  // namespace

Result<> LagEntry::validate() const {
  if (topics.empty() || topics.size() > kMaxLagTopics) {
    return fail(invalid_field("topics", fmt::format("expected 1 to {} topics", kMaxLagTopics)));
  }
  for (const std::string& topic : topics) {
    constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    if (!topic.empty() && topic.find_first_not_of(kAllowed) == std::string::npos) continue;
    return fail(invalid_field("topics", "expected names of letters, digits, ., _ and -; write several as [a, b]"));
  }
  if (Result<> valid = check_count("threshold", threshold, 1, kMaxScaleCount); !valid) return valid;
  return check_scale_duration("interval", interval);
}

Result<> ScaleEntry::validate() const {
  for (const Result<>& valid :
       {check_count("max", max, 1, kMaxInstances), check_count("concurrency", concurrency, 1, kMaxScaleCount),
        check_count("target_utilization", target_utilization, 1, 100),
        check_count("max_waiting", max_waiting, 1, kMaxScaleCount),
        check_scale_duration("start_timeout", start_timeout), check_scale_duration("idle_timeout", idle_timeout),
        check_scale_duration("window", window)}) {
    if (!valid) return valid;
  }
  if (min > max) return fail(invalid_field("min", fmt::format("expected at most max, which is {}", max)));
  return {};
}

ScalePolicy ScaleEntry::policy() const {
  ScalePolicy policy{.min = min,
                     .max = max,
                     .concurrency = concurrency,
                     .target_utilization = target_utilization,
                     .max_waiting = max_waiting};
  take_duration(start_timeout, policy.start_timeout);
  take_duration(idle_timeout, policy.idle_timeout);
  take_duration(window, policy.window);
  if (lag) {
    policy.lag_threshold = lag->threshold;
    take_duration(lag->interval, policy.lag_interval);
  }
  return policy;
}

}  // namespace skerry::platform
