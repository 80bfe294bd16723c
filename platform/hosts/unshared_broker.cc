// SPDX-License-Identifier: Apache-2.0
#include "platform/hosts/unshared_broker.h"

#include <fmt/ranges.h>

#include "skerry/base/clock.h"
#include "skerry/base/internal/text.h"
#include "skerry/process/internal/shared_host.h"

namespace skerry::platform::hosts {
namespace {

constexpr std::chrono::minutes kRefusalMemory{10};
constexpr std::size_t kMaxNamedTopics = 10;
// Kafka's limit.
constexpr std::size_t kMaxTopicNameBytes = 249;

}  // namespace

std::string UnsharedBroker::refuse(const std::string& topic) {
  const char* const reason = skerry::internal::kUnsharedBrokerReason;
  const std::string name(utf8_prefix(topic, kMaxTopicNameBytes));
  const std::lock_guard lock(mutex_);
  if (steady_now() >= forget_at_) topics_.clear();
  if (topics_.empty()) since_ = dashboard::format_time(system_now());
  forget_at_ = steady_now() + kRefusalMemory;
  if (topics_.size() < kMaxNamedTopics && topics_.insert(name).second)
    terminal_->say(fmt::format("the broker refuses the topic {}: {}", name, reason), Tone::kError);
  return reason;
}

Task<std::vector<dashboard::Problem>> UnsharedBroker::problems() {
  std::vector<dashboard::Problem> found;
  const std::lock_guard lock(mutex_);
  if (!topics_.empty() && steady_now() < forget_at_) {
    found.push_back({.id = "host/unshared-broker",
                     .severity = dashboard::Severity::kCritical,
                     .title = fmt::format("The broker refuses the topic{} {}", topics_.size() > 1 ? "s" : "",
                                          fmt::join(topics_, ", ")),
                     .cause = skerry::internal::kUnsharedBrokerReason,
                     .since = since_});
  }
  co_return std::move(found);
}

}  // namespace skerry::platform::hosts
