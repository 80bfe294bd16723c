// SPDX-License-Identifier: Apache-2.0
//
// The stand-in is a second process that serves the gateway's port during an upgrade, while the platform's own process
// finishes its requests and restarts. It already is the new version, so it also shows that this can run the project.
#pragma once

#include <memory>

#include "platform/dev/handover.h"
#include "platform/dev/platform.h"
#include "platform/supervisor/dev_settings.h"

namespace skerry::platform {

/// The stand-in's own side: serves until `stop` is set.
Task<> serve_as_stand_in(DevSettings settings, Handover handover, std::shared_ptr<Terminal> terminal,
                         PlatformTelemetry* own_telemetry, Event* stop);

/// The platform's side. Destroying it kills the process.
class StandIn {
 public:
  StandIn(std::unique_ptr<Process> process, std::shared_ptr<Terminal> terminal)
      : process_(std::move(process)), terminal_(std::move(terminal)) {}

  /// Fails with its last words if it exits first.
  Task<> wait_until_serving();
  /// Shows its output until it exits.
  Task<> follow();
  /// Has it finish its requests, for at most `limit`. Not during another call.
  Task<> stop(std::chrono::milliseconds limit);
  Process& process() { return *process_; }

 private:
  const std::unique_ptr<Process> process_;
  const std::shared_ptr<Terminal> terminal_;
  /// A second SIGTERM would cut its requests.
  bool is_stopping_ = false;
};

}  // namespace skerry::platform
