// SPDX-License-Identifier: Apache-2.0
//
// The dashboard's routes under /api/jobs, which ask the admin listeners of the registered instances.
#pragma once

#include <string>
#include <utility>

#include "platform/operations/admin_connector.h"
#include "platform/operations/job_admin.h"

namespace skerry::platform {

class JobRoutes final : public dashboard::ApiGroup {
 public:
  explicit JobRoutes(dashboard::ReadRegistry read_registry, std::string token = {})
      : admins_(std::move(read_registry), std::move(token)) {}

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the jobs"; }
  Task<Problems> problems() override;
  Task<SearchHits> search(std::string text) override;

 private:
  Task<ListedJobs> list(std::string service);
  Task<http::Response> history(http::Request request);
  /// `done` begins the line of the change log.
  Task<http::Response> change(http::Request request, const char* action, const char* done);

  AdminConnector<JobAdmin> admins_;
};

}  // namespace skerry::platform
