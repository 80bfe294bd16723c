// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/internal/scheduler.h"

#include <algorithm>

#include "skerry/async/finally.h"
#include "skerry/base/clock.h"
#include "skerry/base/ids.h"
#include "skerry/schedule/internal/job_tables.h"
#include "skerry/schedule/runner/job_runner.h"

namespace skerry::schedule::internal {
namespace {

std::string manual_run_id() { return fmt::format("manual-{:016x}", random_u64()); }

}  // namespace

Scheduler::Scheduler(sql::Database& database, telemetry::Metrics& metrics, std::string service, std::string instance)
    : database_(database), metrics_(metrics), service_(std::move(service)), instance_(std::move(instance)) {}

Scheduler::~Scheduler() = default;

Result<> Scheduler::add(skerry::internal::JobDefinition job) {
  const std::string name = job.name;
  const auto refuse = [&name](Error error) { return fail(std::move(error).annotate(fmt::format("job \"{}\"", name))); };
  if (opened_) return refuse(Error::failed_precondition("it was added too late; call schedule() before run()"));
  if (jobs_.contains(name)) return refuse(Error::already_exists("another job has this name"));
  if (const Result<> valid = job.validate(); !valid) return refuse(valid.error());
  Result<Calendar> calendar = Calendar::load(job.when, job.options);
  if (!calendar) return refuse(calendar.error());
  LocalJob local{std::move(job), *std::move(calendar), instance_, random_id()};
  jobs_[name] = std::make_unique<JobRunner>(std::move(local), database_, service_, metrics_);
  return {};
}

Task<> Scheduler::open() {
  opened_ = true;
  co_await create_job_tables(database_);
  for (const auto& [name, job] : jobs_) {
    co_await job->change([](Decisions& decisions) {
      decisions.check_leases();
      decisions.adopt_schedule();
      return Result<>();
    });
  }
}

Task<> Scheduler::run() {
  return with_scope([this](Scope& scope) -> Task<> {
    for (const auto& [name, job] : jobs_) {
      scope.go([](JobRunner* own) { return shielded(std::chrono::nanoseconds::max(), own->run()); }, job.get());
    }
    Event never;
    co_await finally([&]() -> Task<> { co_await never.wait(); },
                     [this]() -> Task<> {
                       for (const auto& [name, job] : jobs_) job->stop();
                       co_return;
                     });
  });
}

Result<JobRunner*> Scheduler::find(const std::string& name) const {
  if (const auto found = jobs_.find(name); found != jobs_.end()) return found->second.get();
  std::string names;
  for (const auto& [known, job] : jobs_) names += (names.empty() ? "" : ", ") + known;
  return fail(Error::not_found("{} has no job \"{}\"; its jobs: {}", service_, name, names));
}

Task<JobList> Scheduler::list() {
  JobList list;
  for (const auto& [name, job] : jobs_) {
    const Decisions current = co_await job->store().read();
    list.jobs.push_back(current.view());
  }
  co_return list;
}

Task<JobHistory> Scheduler::history(std::string name, std::size_t limit) {
  const JobRunner* job = co_await find(name);
  co_return co_await job->store().history(limit);
}

Task<JobView> Scheduler::set_paused(std::string name, bool paused) {
  JobRunner* job = co_await find(name);
  co_return co_await job->change([paused](Decisions& decisions) {
    decisions.set_paused(paused);
    return Result<>();
  });
}

Task<JobView> Scheduler::request_run(std::string name) {
  JobRunner* job = co_await find(name);
  co_return co_await job->change([](Decisions& decisions) { return decisions.request_run(manual_run_id()); });
}

Task<> Scheduler::call(std::string name) {
  const JobRunner* job = co_await find(name);
  const auto now = std::chrono::floor<std::chrono::seconds>(system_now());
  const Run run{.job = name, .id = manual_run_id(), .scheduled_at = now, .manual = true};
  co_await job->call(run);
}

Task<std::chrono::milliseconds> Scheduler::idle_time() {
  std::int64_t idle = std::chrono::milliseconds::max().count();
  for (const auto& [name, job] : jobs_) {
    const Decisions current = co_await job->store().read();
    if (const auto due = current.next_due()) idle = std::clamp<std::int64_t>(*due - current.now(), 0, idle);
    if (current.view().running > 0) idle = 0;
    job->wake();
  }
  co_return std::chrono::milliseconds(idle);
}

}  // namespace skerry::schedule::internal
