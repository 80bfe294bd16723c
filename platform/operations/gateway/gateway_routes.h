// SPDX-License-Identifier: Apache-2.0
//
// The dashboard's routes under /api/gateway: the gateway's routes, the state of its mechanisms, and their switches.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "platform/operations/gateway_admin.h"
#include "platform/operations/replies.h"

namespace skerry::platform {

class GatewayRoutes final : public dashboard::ApiGroup {
 public:
  explicit GatewayRoutes(std::string admin_url, std::string token = {})
      : admin_(std::move(admin_url), std::move(token)) {}

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the gateway"; }
  Task<Problems> problems() override;

 private:
  Task<http::Response> list_routes();
  Task<http::Response> mechanisms(http::Request request);
  Task<http::Response> set_switch(http::Request request);

  GatewayAdmin admin_;
};

/// Returns one problem per route or upstream with a mechanism that is switched on and shows a fault. Pure.
Problems gateway_problems(const std::vector<gateway::MechanismState>& mechanisms);

}  // namespace skerry::platform
