// SPDX-License-Identifier: Apache-2.0
//
// RabbitMQ does not tell the age of a task. BacklogWatch finds the queues that are behind from their depths alone.
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "platform/operations/work_queues.h"

namespace skerry::platform {

/// Thread-safe.
class BacklogWatch {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kPatience{30};

  /// Returns the queues with workers whose backlog has not shrunk for kPatience, and for how long.
  std::map<std::string, Clock::duration> look(const std::vector<QueueDepth>& depths, Clock::time_point now) {
    const std::lock_guard lock(mutex_);
    std::map<std::string, Backlog> backlogs;
    std::map<std::string, Clock::duration> behind;
    for (const QueueDepth& depth : depths) {
      if (depth.waiting == 0 || depth.workers == 0) continue;
      const auto known = backlogs_.find(depth.name);
      const bool has_shrunk = known == backlogs_.end() || depth.waiting < known->second.latest;
      const Backlog& seen = backlogs[depth.name] = {depth.waiting, has_shrunk ? now : known->second.since};
      if (now - seen.since >= kPatience) behind[depth.name] = now - seen.since;
    }
    backlogs_ = std::move(backlogs);
    return behind;
  }

 private:
  struct Backlog {
    std::int64_t latest = 0;
    Clock::time_point since;
  };

  std::mutex mutex_;
  std::map<std::string, Backlog> backlogs_;
};

}  // namespace skerry::platform
