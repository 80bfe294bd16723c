// SPDX-License-Identifier: Apache-2.0
//
// What the admin port tells about jobs. Times are milliseconds since 1970, by the database's clock.
#pragma once

#include <boost/describe/class.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace skerry::schedule::internal {

/// The states of a RunView. They are text, so that an older version can read those that a newer one adds.
inline constexpr const char* kWaiting = "waiting";
inline constexpr const char* kRunning = "running";
inline constexpr const char* kSucceeded = "succeeded";
inline constexpr const char* kFailed = "failed";
inline constexpr const char* kLost = "lost";
inline constexpr const char* kInterrupted = "interrupted";
inline constexpr const char* kReplaced = "replaced";
inline constexpr const char* kSkipped = "skipped";
inline constexpr const char* kMissed = "missed";

/// One attempt, or a run that has not started. The history stores it as JSON.
struct RunView {
  std::string id;
  std::string state = kWaiting;
  std::int64_t scheduled_ms = 0;
  bool manual = false;
  int attempt = 0;
  std::string instance = {};
  std::optional<std::int64_t> started_ms = {};
  std::optional<std::int64_t> ended_ms = {};
  std::string reason = {};
  std::string trace_id = {};
};
BOOST_DESCRIBE_STRUCT(RunView, (),
                      (id, state, scheduled_ms, manual, attempt, instance, started_ms, ended_ms, reason, trace_id))

struct JobView {
  std::string name;
  /// Those in force, which may be another instance's.
  std::string schedule;
  std::string zone;
  bool paused = false;
  /// No instance has acted on something that was due long ago.
  bool overdue = false;
  int running = 0;
  int waiting = 0;
  std::optional<std::int64_t> next_ms = {};
  /// How the latest run ended, after all its attempts.
  std::optional<RunView> last = {};
};
BOOST_DESCRIBE_STRUCT(JobView, (), (name, schedule, zone, paused, overdue, running, waiting, next_ms, last))

struct JobList {
  std::vector<JobView> jobs;
};
BOOST_DESCRIBE_STRUCT(JobList, (), (jobs))

struct JobHistory {
  JobView job;
  /// The open runs and then the history, both newest first.
  std::vector<RunView> runs = {};
  bool more = false;
};
BOOST_DESCRIBE_STRUCT(JobHistory, (), (job, runs, more))

}  // namespace skerry::schedule::internal
