// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/internal/service_jobs.h"

#include "skerry/base/internal/simulated_work.h"
#include "skerry/schedule/internal/job_routes.h"
#include "skerry/service/lifecycle/state.h"

namespace skerry::internal {

void add_service_job(Service& app, JobDefinition job) { ServiceJobs::add_to(app, std::move(job)); }

void ServiceJobs::add_to(Service& app, JobDefinition job) {
  if (!app.address().empty()) {
    return app.refuse_to_start(Error::failed_precondition("job \"{}\": call schedule() before run()", job.name));
  }
  if (app.jobs_ == nullptr) {
    app.jobs_ = std::make_shared<ServiceJobs>(app.database(), app.telemetry().metrics(), app.name(),
                                              app.state_->options().instance);
    schedule::internal::add_job_routes(app.admin_routes(), *app.jobs_);
    app.state_->add_start_hook([&app] { return app.jobs_->open(); });
    app.background("jobs", [&app] { return app.jobs_->run(); });
  }
  offer_work("job", "job " + job.name);
  app.state_->description().jobs.push_back(job.name);
  if (Result<> added = app.jobs_->add(std::move(job)); !added) app.refuse_to_start(std::move(added).error());
}

}  // namespace skerry::internal
