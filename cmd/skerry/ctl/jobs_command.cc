// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/jobs_command.h"

#include "cmd/skerry/ctl/text_table.h"

#include "platform/operations/job_admin.h"
#include "platform/operations/printable_text.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/json.h"

namespace skerry::cmd {
namespace {

std::string job_time(std::optional<std::int64_t> milliseconds) {
  return milliseconds ? format_rfc3339<std::chrono::seconds>(*milliseconds / 1000) : "-";
}

std::string job_state(const platform::ListedJob& job) {
  if (job.paused) return job.running > 0 ? "paused, running" : "paused";
  if (job.overdue) return "overdue";
  if (job.running > 0) return "running";
  return job.waiting > 0 ? "waiting" : "idle";
}

std::string jobs_text(const platform::ListedJobs& listed) {
  TextTable table({"SERVICE", "JOB", "SCHEDULE", "ZONE", "STATE", "NEXT", "LAST"});
  for (const platform::ListedJob& job : listed.jobs) {
    table.add({job.service, job.name, job.schedule, job.zone, job_state(job), job_time(job.next_ms),
               job.last ? job.last->state + " " + job_time(job.last->ended_ms) : "-"});
  }
  return table.text();
}

std::string job_history_text(const schedule::internal::JobHistory& history) {
  if (history.runs.empty()) return "no runs\n";
  TextTable table({"RUN", "ATTEMPT", "STATE", "STARTED", "TOOK", "INSTANCE", "REASON"});
  for (const schedule::internal::RunView& run : history.runs) {
    std::string took = "-";
    if (run.started_ms && run.ended_ms) {
      took = fmt::format("{}s", static_cast<double>(*run.ended_ms - *run.started_ms) / 1000);
    }
    table.add({run.id, run.started_ms ? std::to_string(run.attempt) : "-", run.state, job_time(run.started_ms), took,
               run.instance, run.reason});
  }
  if (!history.more) return table.text();
  return table.text() + fmt::format("showing the newest {}; raise --limit for more\n", history.runs.size());
}

std::string changed_job_text(const platform::ListedJob& job, const std::string& action) {
  const char* done = action == "run" ? "run requested" : job.paused ? "paused" : "resumed";
  return platform::one_line(fmt::format("{} {}: {}", job.service, job.name, done)) + '\n';
}

}  // namespace

Task<> run_jobs_command(JobsArguments arguments, std::string& output) {
  const std::shared_ptr<discovery::Registry> registry = co_await platform::instance_registry_of(arguments);
  http::Client client;
  platform::JobAdmin admin(client, co_await platform::read_instances(registry));
  admin.set_token(platform::service_token_of(arguments));
  co_await admin.find_services(arguments.service);
  for (const std::string& warning : admin.warnings()) print_to(stderr, "skerry ctl jobs: {}\n", warning);
  if (arguments.action == "list") {
    const platform::ListedJobs listed = co_await admin.list();
    output += arguments.json ? to_json(listed) + '\n' : jobs_text(listed);
  } else if (arguments.action == "history") {
    const schedule::internal::JobHistory history = co_await admin.history(arguments.name, arguments.limit);
    output += arguments.json ? to_json(history) + '\n' : job_history_text(history);
  } else {
    const platform::ListedJob job = co_await admin.change(arguments.name, arguments.action);
    output += arguments.json ? to_json(job) + '\n' : changed_job_text(job, arguments.action);
  }
}

}  // namespace skerry::cmd
