// SPDX-License-Identifier: Apache-2.0
//
// GET /api/changes, and the middleware that fills the change log.
#pragma once

#include <chrono>

#include "platform/dashboard/api_group.h"
#include "platform/dashboard/changes/change_log.h"
#include "skerry/http/middleware.h"

namespace skerry::platform::dashboard {

/// A change runs to its end even if the client disconnects, but no longer than this.
inline constexpr std::chrono::seconds kChangeTimeout{60};

class ChangeRoutes : public ApiGroup {
 public:
  /// `log` must outlive the group.
  explicit ChangeRoutes(const ChangeLog& log) : log_(log) {}

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the change log"; }
  Task<std::vector<Problem>> problems() override;

 private:
  const ChangeLog& log_;
};

/// Records the requests that change something (api_group.h) before they are answered. `log` must outlive the routes.
http::Middleware record_changes(ChangeLog& log);

}  // namespace skerry::platform::dashboard
