// SPDX-License-Identifier: Apache-2.0
//
// Converts an HTTP error response to an Error. This is the inverse of http_error.h.
//
//   http::Response response = co_await http::error_for_status(co_await client.get(url));
#pragma once

#include <chrono>
#include <optional>

#include "skerry/http/message.h"

namespace skerry::http {

/// Returns the response if its status is below 400, and fails otherwise. An error that a Skerry service sent with
/// error_response() is restored; for other servers, the code comes from the status and the message from the start of
/// the body. The error carries the status and Retry-After, so retry() (skerry/resilience/retry.h) waits as requested.
Task<Response> error_for_status(Response response);

namespace internal {

/// Returns the delay in the Retry-After header (RFC 9110 section 10.2.3), or nullopt if there is none.
std::optional<std::chrono::nanoseconds> wanted_pause(const Headers& headers);

}  // namespace internal
}  // namespace skerry::http
