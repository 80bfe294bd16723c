// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/runner/job_reporter.h"

#include "skerry/telemetry/log.h"

namespace skerry::schedule::internal {

JobReporter::JobReporter(telemetry::Metrics& metrics, std::string name) : name_(std::move(name)) {
  const telemetry::Labels labels = {{"name", name_}};
  runs_ = metrics.counters("skerry_job_runs_total", "Attempts that ended, and runs that did not start",
                           {"name", "outcome"});
  duration_ = metrics.histogram("skerry_job_duration_seconds", "Duration of attempts that succeeded or failed", labels,
                                telemetry::exponential_buckets(0.01, 4, 12));
  running_ = metrics.gauge("skerry_job_running", "Runs in progress on all instances", labels);
  paused_ = metrics.gauge("skerry_job_paused", "1 if an operator has paused the job", labels);
  last_success_ = metrics.gauge("skerry_job_last_success_timestamp_seconds",
                                "When a run last succeeded on any instance, or 0", labels);
  next_ = metrics.gauge("skerry_job_next_run_timestamp_seconds", "When the next run is due, or 0", labels);
  // increase() does not see a counter that starts at 1.
  for (const char* outcome : {kSucceeded, kFailed, kLost, kInterrupted, kReplaced, kSkipped, kMissed}) {
    runs_.with({name_, outcome}).add(0);
  }
}

void JobReporter::report(const Decisions& decisions) const {
  for (const RunView& entry : decisions.entries()) {
    runs_.with({name_, entry.state}).increment();
    if (entry.state == kSucceeded || entry.state == kFailed) {
      duration_.observe(std::chrono::milliseconds(decisions.now() - entry.started_ms.value_or(decisions.now())));
    } else {
      log::warning("job run did not complete",
                   {{"name", name_}, {"run", entry.id}, {"outcome", entry.state}, {"reason", entry.reason}});
    }
  }
  const JobView job = decisions.view();
  running_.set(job.running);
  paused_.set(job.paused ? 1 : 0);
  last_success_.set(static_cast<double>(decisions.state().last_success_ms) / 1000);
  next_.set(static_cast<double>(job.next_ms.value_or(0)) / 1000);
}

}  // namespace skerry::schedule::internal
