// SPDX-License-Identifier: Apache-2.0
//
// What one instance does to a job's state at one moment. Pure: the state, the time and the ends of attempts go in; the
// new state and entries for the history come out. The instance then runs exactly the attempts that the stored state
// gives to it, so a write whose outcome is unknown needs no repair. The one other input is the time zone of a
// schedule that is being replaced, which is read from the system.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "skerry/schedule/calendar/calendar.h"
#include "skerry/schedule/job.h"
#include "skerry/schedule/runner/job_state.h"

namespace skerry::schedule::internal {

/// A job as one process has it.
struct LocalJob {
  skerry::internal::JobDefinition definition;
  Calendar calendar;
  std::string instance;
  /// Unlike the instance's id, it changes with each restart.
  std::string owner;
};

struct AttemptEnd {
  std::string state;
  std::string reason = {};
  std::string trace_id = {};
};

class Decisions {
 public:
  /// `job` must outlive this object.
  Decisions(const LocalJob& job, JobState state, std::int64_t now) : job_(&job), state_(std::move(state)), now_(now) {}

  /// Puts this instance's schedule in force. Call it when the instance starts.
  void adopt_schedule() { adopt_schedule_from(now_); }
  /// Ignored unless this process still owns that attempt. `random`, in [0, 1), is the jitter of a retry.
  void end_attempt(const std::string& id, int attempt, const AttemptEnd& end, double random);
  /// Renews this process's leases, and takes expired ones from the others.
  void check_leases();
  void renew_leases();
  /// Opens the runs that are due, and takes those that may start.
  void start_due_runs();

  void set_paused(bool paused);
  /// Fails with FAILED_PRECONDITION if the run would be skipped.
  Result<> request_run(std::string id);

  /// When start_due_runs() next has work, unless an attempt ends first.
  std::optional<std::int64_t> next_due() const;
  /// What holds the job up until an operator acts. Empty if nothing does.
  std::string obstacle() const;
  JobView view() const;
  const JobState& state() const { return state_; }
  /// The new entries of the history.
  const std::vector<RunView>& entries() const { return entries_; }
  std::int64_t now() const { return now_; }

 private:
  const Options& options() const { return job_->definition.options; }
  bool has_own_schedule() const;
  bool is_full() const;
  /// Whether a takeover cannot explain the delay.
  bool is_long(std::int64_t delay) const;
  bool is_too_late(std::int64_t time) const;
  void adopt_schedule_from(std::int64_t time);
  void follow_clock_back();
  void plan();
  /// Those of the moments from `first` until now that Options::missed lets start, oldest first.
  std::vector<std::int64_t> times_to_run(const Calendar& calendar, std::int64_t first) const;
  /// Opens runs at `times`, and records those from `first` that are not among them as missed.
  void open_runs(std::int64_t first, const std::vector<std::int64_t>& times);
  void replace_runs();
  void end_run(std::size_t index, const AttemptEnd& end, double random);
  const RunView& record(RunView run, const AttemptEnd& end);
  /// The indexes of the runs that wait for nothing but their time.
  std::vector<std::size_t> startable() const;

  const LocalJob* job_;
  JobState state_;
  std::int64_t now_;
  std::vector<RunView> entries_;
};

}  // namespace skerry::schedule::internal
