// SPDX-License-Identifier: Apache-2.0
//
// Conditional requests (RFC 9110 section 13) let a client revalidate a cached copy, or avoid overwriting a version that
// it has not seen.
//
//   const http::Validators now{.entity_tag = fmt::format("\"{}\"", product.version)};
//   if (std::optional<http::Response> settled = http::check_conditions(request, now)) co_return std::move(*settled);
//   http::Response response = http::json(product);
//   now.add_to(response.headers);
//
// The second line returns 304 if the client's copy is current, and 412 if the client tried to modify another version.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/http/message.h"

namespace skerry::http {

/// Identifies one version of a representation.
struct Validators {
  /// The ETag, including its quotes, or empty for none. Prefix it with "W/" if the bytes may differ for the same tag.
  std::string entity_tag = {};
  std::optional<std::chrono::sys_seconds> last_modified = std::nullopt;

  /// Sets ETag and Last-Modified.
  void add_to(Headers& headers) const;
};

/// Returns a 304 or 412 response if the request's conditions call for one, or nullopt if the request should proceed.
std::optional<Response> check_conditions(const RequestHead& request, const Validators& current);

/// Whether to honor the Range header. False if If-Range refers to another version.
bool range_applies(const Headers& headers, const Validators& current);

/// Parses a date in any of the three formats of RFC 9110 section 5.6.7. Returns nullopt if it is invalid.
std::optional<std::chrono::sys_seconds> parse_http_date(std::string_view text);

}  // namespace skerry::http
