// SPDX-License-Identifier: Apache-2.0
//
// The OpenAPI schema of the standard error format, for the documents of services and of the gateway.
#pragma once

#include <boost/json/value.hpp>

namespace skerry::http::internal {

/// What error_response writes unless the routes have another format.
boost::json::object standard_error_schema();

}  // namespace skerry::http::internal
