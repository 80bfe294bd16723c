// SPDX-License-Identifier: Apache-2.0
//
// Follows the host name of a URL in DNS, and makes each of its addresses an instance. The name itself stays the one
// instance for as long as it has had a single address, so that its states and metrics are known by the name.
#pragma once

#include <functional>
#include <vector>

#include "skerry/async/live.h"
#include "skerry/async/task.h"
#include "skerry/http/resolver.h"

namespace skerry::platform::gateway {

struct UpstreamOptions;

using LookUpHost = std::function<Task<std::vector<net::Address>>(net::HostPort)>;

/// Keeps `endpoints`, which the upstream's resolver has returned, up to date until cancelled. Returns at once unless
/// they are a URL's host name. Keeps the last addresses while lookups fail.
Task<> follow_dns(UpstreamOptions upstream, Live<http::Endpoints> endpoints, LookUpHost look_up);

}  // namespace skerry::platform::gateway
