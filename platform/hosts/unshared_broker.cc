// SPDX-License-Identifier: Apache-2.0
#include "platform/hosts/unshared_broker.h"

#include "skerry/process/internal/shared_host.h"

namespace skerry::platform::hosts {

std::string UnsharedBroker::refuse(const std::string& topic) {
  const std::lock_guard lock(mutex_);
  if (problems_.empty()) {
    problems_.push_back({.id = "host/unshared-broker",
                         .severity = dashboard::Severity::kCritical,
                         .title = "The broker refuses the topic " + topic,
                         .cause = skerry::internal::kUnsharedBrokerReason});
    terminal_->say(fmt::format("the broker refuses the topic {}: {}", topic, problems_.front().cause), Tone::kError);
  }
  return skerry::internal::kUnsharedBrokerReason;
}

Task<std::vector<dashboard::Problem>> UnsharedBroker::problems() {
  const std::lock_guard lock(mutex_);
  co_return problems_;
}

}  // namespace skerry::platform::hosts
