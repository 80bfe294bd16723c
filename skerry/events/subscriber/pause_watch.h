// SPDX-License-Identifier: Apache-2.0
//
// PauseWatch tells a member whether its group is paused (skerry/events/internal/group_pause.h). Creating the pause
// topic makes the group rebalance, so it is enough to look for the topic at each assignment. Only one member receives
// its records, so all of them poll it once it exists. For the tasks of one worker.
#pragma once

#include <string>
#include <utility>

#include "skerry/async/sync.h"
#include "skerry/events/internal/group_pause.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::events::internal {

class PauseWatch {
 public:
  /// The admin client must outlive this object.
  PauseWatch(kafka::Admin& admin, std::string group, telemetry::Gauge gauge)
      : admin_(admin), group_(std::move(group)), partition_{pause_topic(group_), 0}, gauge_(std::move(gauge)) {}

  const std::string& topic() const { return partition_.topic; }
  bool is_paused() const { return pause_.paused; }
  /// Asks the broker. After a failure, the state stays and run() asks again.
  Task<> refresh();
  /// Runs until cancelled.
  Task<> run();

 private:
  Task<GroupPause> look();

  kafka::Admin& admin_;
  const std::string group_;
  const kafka::TopicPartition partition_;
  telemetry::Gauge gauge_;
  Mutex looking_;
  Event polling_;
  GroupPause pause_;
  bool has_topic_ = false;
  bool has_had_topic_ = false;
  bool has_failed_ = false;
};

}  // namespace skerry::events::internal
