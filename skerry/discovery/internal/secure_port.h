// SPDX-License-Identifier: Apache-2.0
//
// Eureka's secure port, and Spring's metadata `secure`, say that an instance takes only TLS, with a certificate for the
// host that it has registered.
#pragma once

#include "skerry/discovery/endpoints.h"

namespace skerry::discovery {

/// `registered` may be null. Skerry's own processes do not count: their certificates name the service.
inline bool has_secure_port(const Endpoint* registered) {
  if (registered == nullptr) return false;
  const Instance& instance = registered->instance();
  const auto secure = instance.metadata.find("secure");
  return secure != instance.metadata.end() && secure->second == "true" && instance.started_at.empty();
}

}  // namespace skerry::discovery
