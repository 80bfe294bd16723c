// SPDX-License-Identifier: Apache-2.0
//
// The scheduler behind Service::schedule.
#pragma once

#include "skerry/schedule/internal/scheduler.h"
#include "skerry/service/service.h"

namespace skerry::internal {

class ServiceJobs : public schedule::internal::Scheduler {
 public:
  using Scheduler::Scheduler;

  /// Null if the service has no jobs.
  static ServiceJobs* of(Service& app) { return app.jobs_.get(); }
  /// The first job also opens the database, and adds the admin routes and the background task.
  static void add_to(Service& app, JobDefinition job);
};

}  // namespace skerry::internal
