// SPDX-License-Identifier: Apache-2.0
//
// Maps an Error to an HTTP status. The error code normally decides, using the table in skerry/base/error.h. A status
// without a canonical code, such as 405, 413, 415 or 431, is stored as an error detail.
//
//   Error error = http_error(413, "the body is larger than {} bytes", limit);
//   int status = status_of(error);  // 413
#pragma once

#include <string_view>
#include <utility>

#include "skerry/base/error.h"

namespace skerry::http {

/// The error detail that holds the HTTP status.
inline constexpr std::string_view kStatusDetail = "http_status";
/// The error detail that holds the decimal code of the RST_STREAM or GOAWAY frame that ended a request (RFC 9113
/// section 7).
inline constexpr std::string_view kHttp2ErrorDetail = "http2_error";
/// The error detail that marks a request as safe to retry even if it is not idempotent; see `is_retry_safe`.
inline constexpr std::string_view kRetryDetail = "retry";

/// Returns `error` with its HTTP status set to `status`.
Error with_status(Error error, int status);

/// The error code for a status: RESOURCE_EXHAUSTED for 413 and 431, otherwise the result of code_from_http_status.
Code code_of_status(int status);

/// Creates an error whose response has exactly this status.
template <class... Args>
Error http_error(int status, fmt::format_string<Args...> format, Args&&... args) {
  return with_status(Error(code_of_status(status), fmt::format(format, std::forward<Args>(args)...)), status);
}

/// The HTTP status for an error: its status detail if present, otherwise the status for its code.
int status_of(const Error& error);

/// Records that the peer did not process the request, so a retry cannot duplicate its effect.
Error mark_retry_safe(Error error);
/// Whether the request was never sent or is known not to have been processed.
bool is_retry_safe(const Error& error);

}  // namespace skerry::http
