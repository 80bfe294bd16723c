// SPDX-License-Identifier: Apache-2.0
//
// A client for the job routes (skerry/schedule/internal/job_routes.h) of all registered instances.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "platform/operations/admin_client.h"
#include "skerry/schedule/internal/job_view.h"

namespace skerry::platform {

struct ListedJob : schedule::internal::JobView {
  std::string service;
};
BOOST_DESCRIBE_STRUCT(ListedJob, (schedule::internal::JobView), (service))

struct ListedJobs {
  std::vector<ListedJob> jobs;
  /// Unset if every instance has answered.
  std::optional<std::vector<std::string>> warnings = {};
};
BOOST_DESCRIBE_STRUCT(ListedJobs, (), (jobs, warnings))

class JobAdmin : public AdminClient {
 public:
  JobAdmin(http::Client& client, std::vector<discovery::Instance> instances,
           std::chrono::nanoseconds probe_timeout = kAdminLimit)
      : AdminClient("jobs", client, std::move(instances), probe_timeout) {}

  /// The jobs that any instance had at find_services(), by service and name.
  Result<ListedJobs> list() const;
  /// Both fail with NOT_FOUND, or with FAILED_PRECONDITION if several services have a job of this name.
  Task<schedule::internal::JobHistory> history(std::string name, std::size_t limit);
  /// `action` is "pause", "resume" or "run".
  Task<ListedJob> change(std::string name, std::string action);

 private:
  struct HostedJob {
    ListedJob job;
    /// An instance that has the job.
    std::string address;
  };

  Result<std::vector<HostedJob>> hosted_jobs() const;
  Result<HostedJob> find(const std::string& name) const;
};

}  // namespace skerry::platform
