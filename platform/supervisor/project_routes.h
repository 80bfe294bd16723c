// SPDX-License-Identifier: Apache-2.0
//
// The dashboard's routes under /api/project: the status of the services and the commands to the supervisor
// (docs/reference/dashboard-api.md).
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "platform/dashboard/api_group.h"
#include "platform/supervisor/supervisor.h"

namespace skerry::platform {

class ProjectRoutes final : public dashboard::ApiGroup {
 public:
  /// Create it on the supervisor's worker. The supervisor must outlive the dashboard's last request.
  explicit ProjectRoutes(Supervisor& supervisor);

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the supervisor"; }
  Task<std::vector<dashboard::Problem>> problems() override;
  Task<std::vector<dashboard::ExpectedService>> services() override;
  Task<std::vector<std::string>> secrets() override;

 private:
  using Command = std::function<Result<>(SupervisedService&)>;

  Task<> on_supervisor(std::function<void()> work);
  Task<ProjectServices> list();
  Task<ProjectService> show(std::string name);
  /// `done` is for the change log, as in "restarted order".
  Task<http::Response> control(std::string name, std::string done, Command command);
  Task<http::Response> restart(std::string name);
  Task<http::Response> scale(http::Request request);
  Task<http::Response> tasks(http::Request request);
  Task<http::Response> launch(std::string name);

  Supervisor& supervisor_;
  Worker& worker_;
  /// The services of earlier runs that have not been seen in this one. Only on the supervisor's worker.
  std::set<std::string> former_;
};

}  // namespace skerry::platform
