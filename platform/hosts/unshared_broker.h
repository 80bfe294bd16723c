// SPDX-License-Identifier: Apache-2.0
//
// Hosts without platform.kafka serve a system without events. Each one's embedded broker then takes no topic, and a
// client that asks for one is a problem.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "platform/dashboard/api_group.h"
#include "platform/terminal/terminal.h"

namespace skerry::platform::hosts {

/// Thread-safe.
class UnsharedBroker final : public dashboard::ApiGroup {
 public:
  explicit UnsharedBroker(std::shared_ptr<Terminal> terminal) : terminal_(std::move(terminal)) {}

  /// Returns the reason for the client.
  std::string refuse(const std::string& topic);

  void add_routes(http::Routes&) override {}
  Task<std::vector<dashboard::Problem>> problems() override;

 private:
  const std::shared_ptr<Terminal> terminal_;
  std::mutex mutex_;
  std::set<std::string> topics_;
  std::string since_;
  std::chrono::steady_clock::time_point forget_at_;
};

}  // namespace skerry::platform::hosts
