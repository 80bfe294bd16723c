// SPDX-License-Identifier: Apache-2.0
//
// Hosts without platform.kafka serve a system without events. Each one's embedded broker then takes no topic, and a
// client that asks for one is a problem.
#pragma once

#include <memory>
#include <mutex>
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
  std::vector<dashboard::Problem> problems_;
};

}  // namespace skerry::platform::hosts
