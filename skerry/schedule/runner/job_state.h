// SPDX-License-Identifier: Apache-2.0
//
// All that the instances share about one job. It is stored as JSON in one row, so no part can contradict another.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "skerry/schedule/internal/job_view.h"

namespace skerry::schedule::internal {

struct OpenRun {
  RunView view;
  /// The process that holds the lease. Empty while the run waits.
  std::string owner = {};
  /// The end of the lease or, without an owner, of the wait.
  std::int64_t until_ms = 0;
  int failures = 0;
  int losses = 0;
  /// Asks the owner to cancel the run.
  bool replaced = false;

  bool is_running() const { return !owner.empty(); }
};
BOOST_DESCRIBE_STRUCT(OpenRun, (), (view, owner, until_ms, failures, losses, replaced))

struct JobState {
  std::string schedule;
  std::string zone;
  /// When an instance with another schedule asked whether any instance still has this one.
  std::optional<std::int64_t> questioned_ms;
  bool paused = false;
  /// Every moment up to this one has been dealt with.
  std::int64_t planned_ms = 0;
  std::optional<std::int64_t> next_ms;
  /// Oldest first.
  std::vector<OpenRun> runs;
  std::optional<RunView> last;
  std::int64_t last_success_ms = 0;
  /// How many entries the history has ever had.
  std::int64_t entries = 0;
};
BOOST_DESCRIBE_STRUCT(JobState, (),
                      (schedule, zone, questioned_ms, paused, planned_ms, next_ms, runs, last, last_success_ms,
                       entries))

}  // namespace skerry::schedule::internal
