// SPDX-License-Identifier: Apache-2.0
//
// A resolver that may stop updating a list while that list is empty, so that unknown names cost nothing in the long
// run. http::Client asks it again for each request that finds no endpoint.
#pragma once

#include "skerry/http/resolver.h"

namespace skerry::http::internal {

class OnDemandResolver : public Resolver {
 public:
  /// Whether a call that would be plain needs TLS at this endpoint, verified against the endpoint's own host.
  virtual bool needs_tls(const Endpoint& endpoint) const = 0;
};

}  // namespace skerry::http::internal
