// SPDX-License-Identifier: Apache-2.0
#include "platform/identity/authority_problems.h"

#include "skerry/base/clock.h"

namespace skerry::platform {

Task<std::vector<dashboard::Problem>> AuthorityProblems::problems() {
  using dashboard::format_time;
  using dashboard::Severity;
  std::vector<dashboard::Problem> found;
  const std::optional<IdentityIssuer::Outage> outage = *outage_.get();
  if (!outage) co_return found;
  const bool has_expired = outage->expiry && *outage->expiry < system_now();
  found.push_back({.id = "mtls/authority",
                   .severity = has_expired ? Severity::kCritical : Severity::kWarning,
                   .title = has_expired ? "The services' certificates have expired" : "Certificates cannot be renewed",
                   .cause = outage->cause.message() + "; restore the certificate authority's files",
                   .since = format_time(outage->since),
                   .link = "#/logs",
                   .link_text = "Show the logs"});
  co_return found;
}

}  // namespace skerry::platform
