// SPDX-License-Identifier: Apache-2.0
//
// Reports on the dashboard's overview that certificates cannot be renewed.
#pragma once

#include "platform/dashboard/api_group.h"
#include "platform/identity/identity_issuer.h"

namespace skerry::platform {

class AuthorityProblems final : public dashboard::ApiGroup {
 public:
  explicit AuthorityProblems(Live<std::optional<IdentityIssuer::Outage>> outage) : outage_(std::move(outage)) {}

  void add_routes(http::Routes&) override {}
  Task<std::vector<dashboard::Problem>> problems() override;

 private:
  const Live<std::optional<IdentityIssuer::Outage>> outage_;
};

}  // namespace skerry::platform
