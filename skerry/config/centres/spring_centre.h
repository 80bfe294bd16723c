// SPDX-License-Identifier: Apache-2.0
//
// Spring Cloud Config's server as a centre. It asks for the property sources rather than the merged document, in which
// the server has already replaced ${HOST:localhost} without knowing the service's environment.
#pragma once

#include "skerry/config/internal/centre.h"
#include "skerry/http/internal/server_url.h"

namespace skerry::config::internal {

Result<std::shared_ptr<Centre>> make_spring_centre(http::internal::ServerUrl url, const Reader& reader);

}  // namespace skerry::config::internal
