// SPDX-License-Identifier: Apache-2.0
//
// One format for all error responses of a Routes: those of handlers, guards and other middleware, unknown paths and
// panics. Its schema appears in the OpenAPI document.
//
//   app.format_errors(http::problem_details());
//
// The format also applies to gRPC methods that are called with JSON, but the gateway's own errors keep the standard
// one. http::error_for_status restores an Error from the standard format and from problem_details().
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "skerry/base/json.h"
#include "skerry/http/internal/type_shape.h"

namespace skerry::http {

struct ErrorFormatOptions {
  /// Replaces 400 as the status of an invalid request, unless the error has a status of its own (http_error).
  int invalid_status = 400;
};

/// For Routes::format_errors. Create it with one of the functions below.
struct ErrorFormat {
  std::function<std::string(const Error&)> write;
  internal::ShapeFunction shape = nullptr;
  std::string content_type = "application/json";
  ErrorFormatOptions options = {};
};

/// Your own format: `body_of` takes a const Error& and returns a described struct. It sees only messages that the
/// client may know, and status_of(error) is the response's status. It must be thread-safe.
template <class F>
ErrorFormat error_format(F body_of, ErrorFormatOptions options = {}) {
  return {.write = [body_of = std::move(body_of)](const Error& error) { return to_json(body_of(error)); },
          .shape = &internal::shape_of<std::invoke_result_t<const F&, const Error&>>,
          .options = options};
}

/// application/problem+json (RFC 9457), with the extension members "code", "reason", "errors" and "trace_id". The
/// "type" is the error's detail "problem_type", or else "about:blank".
ErrorFormat problem_details(ErrorFormatOptions options = {});

/// Returns what is wrong with each field that the error names. The message of any other error is under `other_key`.
std::map<std::string, std::vector<std::string>> messages_by_field(const Error& error, std::string_view other_key);

}  // namespace skerry::http
