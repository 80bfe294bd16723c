// SPDX-License-Identifier: Apache-2.0
//
// Reports that a limit was hit. http_server_limits_total counts each hit, labeled with the name of the option or
// function that sets the limit, so that operators can spot an attack or a limit that is too low. docs/reference/http.md
// lists the built-in limits.
//
//   // Counted when the error becomes a response:
//   co_return limit_error("max_message_bytes", 413, "the message is larger than {} bytes", limit);
//
//   count_limit("max_message_bytes");  // from any task, if there is no response
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "skerry/http/http_error.h"

namespace skerry::http {

/// The error detail that names the exceeded limit.
inline constexpr std::string_view kLimitDetail = "limit";

/// Creates an error with this HTTP status for an exceeded limit.
template <class... Args>
Error limit_error(std::string_view limit, int status, fmt::format_string<Args...> format, Args&&... args) {
  return http_error(status, format, std::forward<Args>(args)...)
      .with_detail(std::string(kLimitDetail), std::string(limit));
}

/// Counts one hit of the limit in the current task's Telemetry.
void count_limit(std::string_view limit);
/// Counts the limit that the error names, if it names one. error_response does this.
void count_limit_of(const Error& error);

}  // namespace skerry::http
