// SPDX-License-Identifier: Apache-2.0
//
// Consul's key-value store as a centre, in the three layouts of Spring Cloud Consul.
#pragma once

#include "skerry/config/internal/centre.h"
#include "skerry/http/internal/server_url.h"

namespace skerry::config::internal {

Result<std::shared_ptr<Centre>> make_consul_centre(http::internal::ServerUrl url, const Reader& reader);

}  // namespace skerry::config::internal
