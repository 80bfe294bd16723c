// SPDX-License-Identifier: Apache-2.0
//
// Turns errors into responses. The format belongs to the request's task, so that middleware which builds an error
// response itself uses it wherever it stands in the chain.
#pragma once

#include <string_view>

#include "skerry/http/middleware.h"

namespace skerry::http {
struct ErrorFormat;
}

namespace skerry::http::internal {

/// The error detail that becomes the WWW-Authenticate header of an UNAUTHENTICATED error.
inline constexpr std::string_view kChallengeDetail = "www_authenticate";

/// Like error_response, in `format`, or in the standard format if that is null.
Response error_response_in(const ErrorFormat* format, const Error& error);
/// The running task's format, or null.
const ErrorFormat* current_error_format();
/// Runs the handler with `format` as the task's format, and turns its error into a response.
Task<Response> handle_in_format(const ErrorFormat* format, Handler handler, Request request);

/// Runs the task and turns its error into a response with `answer`.
Task<Response> with_errors_mapped(const ErrorAnswer* answer, Task<Response> handled);
/// Returns the response that the error would become if it propagated: that of the enclosing map_errors, if any.
Response propagated_error_response(const Error& error);

}  // namespace skerry::http::internal
