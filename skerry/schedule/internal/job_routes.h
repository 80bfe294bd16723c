// SPDX-License-Identifier: Apache-2.0
//
// The routes of the admin port that `skerry ctl jobs` and the dashboard use:
//
//   GET  /debug/jobs                                 a JobList
//   GET  /debug/jobs/{name}?limit=100                a JobHistory
//   POST /debug/jobs/{name}/pause, /resume, /run     the JobView after the change
#pragma once

#include "skerry/http/routes.h"
#include "skerry/schedule/internal/scheduler.h"

namespace skerry::schedule::internal {

/// The scheduler must outlive the requests.
void add_job_routes(http::Routes& routes, Scheduler& scheduler);

}  // namespace skerry::schedule::internal
