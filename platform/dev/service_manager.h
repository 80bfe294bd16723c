// SPDX-License-Identifier: Apache-2.0
//
// Tells systemd how `skerry run` is doing, by the protocol of sd_notify(3).
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

#include "platform/child/process.h"
#include "platform/terminal/terminal.h"
#include "skerry/async/task.h"

namespace skerry::platform {

class ServiceManager {
 public:
  /// Does nothing unless `variables` has NOTIFY_SOCKET.
  ServiceManager(Environment variables, std::shared_ptr<Terminal> terminal);

  /// Sends lines such as "READY=1" without blocking, and warns of the first failure in a row. Returns false if the
  /// manager's queue is full.
  bool notify(std::string_view state);
  /// Like notify(), but waits for room in the queue.
  Task<> deliver(std::string state);
  /// Feeds the watchdog for as long as every worker runs its tasks. Ends only by cancellation.
  Task<> feed_watchdog();

 private:
  const std::shared_ptr<Terminal> terminal_;
  const std::string address_;
  /// Zero without a watchdog.
  std::chrono::microseconds watchdog_timeout_{0};
  /// Opened early, so that a shortage of descriptors does not starve the watchdog.
  UniqueFd socket_;
  bool has_failed_ = false;
};

}  // namespace skerry::platform
