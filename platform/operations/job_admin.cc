// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/job_admin.h"

#include <fmt/ranges.h>

#include <set>

#include "skerry/base/json.h"
#include "skerry/http/uri.h"

namespace skerry::platform {

Result<std::vector<JobAdmin::HostedJob>> JobAdmin::hosted_jobs() const {
  std::vector<HostedJob> jobs;
  for (const auto& [service, addresses] : hosts_) {
    std::map<std::string, HostedJob> by_name;
    for (const std::string& address : addresses) {
      auto listed = parse_json<schedule::internal::JobList>(probed_.at(address));
      if (!listed) return fail(std::move(listed).error().annotate("the jobs of " + service));
      for (const auto& job : listed->jobs) by_name.try_emplace(job.name, HostedJob{{job, service}, address});
    }
    for (auto& [name, job] : by_name) jobs.push_back(std::move(job));
  }
  return jobs;
}

Result<ListedJobs> JobAdmin::list() const {
  auto hosted = hosted_jobs();
  if (!hosted) return fail(std::move(hosted));
  ListedJobs listed;
  for (HostedJob& one : *hosted) listed.jobs.push_back(std::move(one.job));
  if (!warnings().empty()) listed.warnings = warnings();
  return listed;
}

Result<JobAdmin::HostedJob> JobAdmin::find(const std::string& name) const {
  auto hosted = hosted_jobs();
  if (!hosted) return fail(std::move(hosted));
  std::set<std::string> names;
  for (const HostedJob& one : *hosted) names.insert(one.job.name);
  std::erase_if(*hosted, [&](const HostedJob& one) { return one.job.name != name; });
  if (hosted->size() == 1) return std::move(hosted->front());
  if (hosted->empty()) return fail(Error::not_found("no job \"{}\"; the jobs are: {}", name, fmt::join(names, ", ")));
  std::vector<std::string> services;
  for (const HostedJob& one : *hosted) services.push_back(one.job.service);
  return fail(Error::failed_precondition("job \"{}\" exists in several services ({}); choose one with --service", name,
                                         fmt::join(services, ", ")));
}

Task<schedule::internal::JobHistory> JobAdmin::history(std::string name, std::size_t limit) {
  const HostedJob found = co_await find(name);
  const std::string target = fmt::format("/debug/jobs/{}?limit={}", http::percent_encode(name), limit);
  const Answer answer = co_await ask(found.address, "GET", target);
  if (answer.status != kOk) co_return error_of(answer.status, answer.body);
  co_return co_await parse_json<schedule::internal::JobHistory>(answer.body);
}

// Never tries a second instance: a request that got no response may have started a run.
Task<ListedJob> JobAdmin::change(std::string name, std::string action) {
  const HostedJob found = co_await find(name);
  const std::string target = fmt::format("/debug/jobs/{}/{}", http::percent_encode(name), action);
  const Answer answer = co_await ask(found.address, "POST", target);
  if (answer.status != kOk) co_return error_of(answer.status, answer.body);
  ListedJob changed = co_await parse_json<ListedJob>(answer.body);
  changed.service = found.job.service;
  co_return changed;
}

}  // namespace skerry::platform
