// SPDX-License-Identifier: Apache-2.0
//
// Runs one job in one process. Each turn stores the decisions that are due, and then starts and cancels attempts until
// they match the stored state.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/durable/internal/alarm.h"
#include "skerry/schedule/runner/job_reporter.h"
#include "skerry/schedule/runner/job_store.h"

namespace skerry::schedule::internal {

/// All but run() and stop() may be called on any worker.
class JobRunner {
 public:
  JobRunner(LocalJob job, sql::Database& database, std::string service, telemetry::Metrics& metrics)
      : job_(std::move(job)), store_(database, std::move(service), job_), reporter_(metrics, job_.definition.name) {}

  /// Outlasts failures of the database. Returns after stop(), when the attempts have ended or been handed back.
  Task<> run();
  void stop();

  /// Stores a decision from outside, and has run() act on it.
  Task<JobView> change(Decide decide);
  void wake() { alarm_.wake(); }
  /// Calls the handler, with its timeout.
  Task<> call(Run run) const;
  const JobStore& store() const { return store_; }

 private:
  using Moment = std::chrono::steady_clock::time_point;
  struct Attempt {
    /// Shortly before another instance may take the run.
    Moment lease_deadline;
    Event cancelled;
    AttemptEnd cancellation;
    /// Set once the handler has ended, and kept until the database has it.
    std::optional<AttemptEnd> end;

    void cancel(AttemptEnd why);
  };

  const Options& options() const { return job_.definition.options; }
  bool is_done() const { return stopping_.is_set() && attempts_.empty(); }
  Task<> take_turns(Scope& scope);
  Task<durable::NextLook> take_turn(Scope& scope);
  void match_attempts(Scope& scope, const Decisions& decisions, Moment asked);
  Task<> limit_drain();
  Task<> run_attempt(Attempt& attempt, Run run);
  Task<AttemptEnd> run_handler(Run run) const;
  static Task<AttemptEnd> watch_lease(Attempt& attempt);

  const LocalJob job_;
  const JobStore store_;
  const JobReporter reporter_;
  /// The turns renew the leases, so they run on the control worker if there is one.
  Worker* handler_worker_ = nullptr;
  /// By the run's id and the attempt's number.
  std::map<std::pair<std::string, int>, Attempt> attempts_;
  /// When a turn last succeeded, or else when the turns began.
  Moment stored_at_;
  /// The database's time in that turn. Before it, nothing shows that the clock has not jumped.
  std::int64_t stored_ms_ = 0;
  /// Until then, this process takes no run from another.
  Moment patient_until_ = Moment::min();
  /// That of the last turn, so that each is logged once.
  std::string obstacle_;
  durable::Alarm alarm_;
  Event stopping_;
};

}  // namespace skerry::schedule::internal
