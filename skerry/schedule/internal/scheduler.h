// SPDX-License-Identifier: Apache-2.0
//
// The jobs of one instance of a service.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>

#include "skerry/schedule/internal/job_view.h"
#include "skerry/schedule/job.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::sql {
class Database;
}

namespace skerry::schedule::internal {

class JobRunner;

/// Thread-safe after open(). A function that takes a name fails with NOT_FOUND if this instance has no such job.
class Scheduler {
 public:
  Scheduler(sql::Database& database, telemetry::Metrics& metrics, std::string service, std::string instance);
  ~Scheduler();
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  /// Call before open(). Reads the job's time zone from disk.
  Result<> add(skerry::internal::JobDefinition job);
  /// Creates the tables, and puts this instance's schedules in force.
  Task<> open();
  /// Runs the jobs until it is cancelled, and then for up to their drain_timeout. Call once.
  Task<> run();

  Task<JobList> list();
  Task<JobHistory> history(std::string name, std::size_t limit);
  Task<JobView> set_paused(std::string name, bool paused);
  Task<JobView> request_run(std::string name);

  /// For tests: calls the handler once, without the database.
  Task<> call(std::string name);
  /// For tests: has the jobs look at the clock. Returns the time until the next is due, or zero if one is due or
  /// running.
  Task<std::chrono::milliseconds> idle_time();

 private:
  Result<JobRunner*> find(const std::string& name) const;

  sql::Database& database_;
  telemetry::Metrics& metrics_;
  const std::string service_;
  const std::string instance_;
  std::map<std::string, std::unique_ptr<JobRunner>> jobs_;
  bool opened_ = false;
};

}  // namespace skerry::schedule::internal
