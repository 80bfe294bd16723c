// SPDX-License-Identifier: Apache-2.0
//
// Reports on the dashboard's overview that certificates cannot be renewed.
#pragma once

#include "cmd/skerry/mtls/identity_issuer.h"

#include "platform/dashboard/api_group.h"

namespace skerry::cmd {

class AuthorityProblems final : public platform::dashboard::ApiGroup {
 public:
  explicit AuthorityProblems(Live<std::optional<IdentityIssuer::Outage>> outage) : outage_(std::move(outage)) {}

  void add_routes(http::Routes&) override {}
  Task<std::vector<platform::dashboard::Problem>> problems() override;

 private:
  const Live<std::optional<IdentityIssuer::Outage>> outage_;
};

}  // namespace skerry::cmd
