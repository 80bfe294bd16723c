// SPDX-License-Identifier: Apache-2.0
//
// A client for the admin listener of one gateway (platform/gateway/admin.h), for `skerry ctl gateway` and the
// dashboard. Thread-safe.
#pragma once

#include <string>

#include "platform/gateway/mechanism_state.h"
#include "platform/gateway/purge_request.h"
#include "platform/gateway/route_summary.h"
#include "skerry/http/client.h"

namespace skerry::platform {

class GatewayAdmin {
 public:
  /// `url` may lack the scheme.
  /// SKERRY_ADMIN_TOKEN overrides `token`.
  explicit GatewayAdmin(std::string url, std::string token = {});

  /// Sets the switch unless `position` is empty, and returns the mechanisms that `kind` and `name` select. An empty
  /// kind or name selects all, and a name without "@" includes its parts.
  Task<gateway::MechanismStates> switch_and_list(gateway::SwitchRequest request);
  Task<gateway::RouteSummaries> routes();
  Task<gateway::PurgeResult> purge(gateway::PurgeRequest request);

 private:
  std::string url_;
  http::Client client_;
};

}  // namespace skerry::platform
