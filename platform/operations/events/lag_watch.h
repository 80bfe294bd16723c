// SPDX-License-Identifier: Apache-2.0
//
// LagWatch finds the consumer groups that do not keep up: those with a message that has waited too long while their lag
// is not shrinking. It learns the trend from the surveys that it is shown. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "platform/operations/events/broker_survey.h"
#include "skerry/async/sync.h"

namespace skerry::platform {

/// How long a message may wait, and how long a smaller lag counts as progress.
inline constexpr std::chrono::seconds kMaxMessageWait{30};

class LagWatch {
 public:
  explicit LagWatch(skerry::kafka::Admin& admin) : admin_(admin) {}

  /// Returns the time of an overdue message of each such group. `survey` must outlive the task.
  Task<std::map<std::string, skerry::kafka::Timestamp>> stalled_groups(const BrokerSurvey* survey);

 private:
  struct Trend {
    std::int64_t lag = 0;
    std::optional<std::chrono::steady_clock::time_point> shrank = {};
    /// The overdue message that was found last, so that a stuck group costs no further reads.
    std::optional<skerry::kafka::PartitionOffset> overdue = {};
    skerry::kafka::Timestamp overdue_time = {};
  };

  Task<std::optional<skerry::kafka::Timestamp>> find_overdue(const SurveyedGroup* group, Trend& trend);

  skerry::kafka::Admin& admin_;
  Mutex mutex_;
  /// Of the groups that have a lag.
  std::map<std::string, Trend> trends_;
};

}  // namespace skerry::platform
