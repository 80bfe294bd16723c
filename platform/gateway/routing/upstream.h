// SPDX-License-Identifier: Apache-2.0
//
// The part of a Route that names an upstream. Splits and mirrors name theirs with the same keys.
#pragma once

#include "platform/gateway/route.h"

namespace skerry::platform::gateway {

class Setup;

/// Declares `service`, `url`, `protocol` and `upstream_tls`.
void declare_upstream(Fields& fields, Route& route);

/// Checks the service or the URL, and reduces the URL to scheme and authority.
Result<> normalize_upstream(Route& route);

/// Sets `route.tls` from its `upstream_tls`.
Result<> load_upstream_tls(Setup& setup, Route& route);

}  // namespace skerry::platform::gateway
