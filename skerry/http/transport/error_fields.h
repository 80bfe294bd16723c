// SPDX-License-Identifier: Apache-2.0
//
// The headers that every error response gets, whatever its format, and the errors for requests that match no route.
#pragma once

#include <string>
#include <vector>

#include "skerry/http/message.h"

namespace skerry::http::internal {

/// Adds Allow, Retry-After and WWW-Authenticate from the error, unless already set.
void add_error_fields(Headers& headers, const Error& error);

/// 404, and 405 with these methods in Allow.
Error no_route(const Request& request);
Error wrong_method(const Request& request, const std::vector<std::string>& allow);

}  // namespace skerry::http::internal
