// SPDX-License-Identifier: Apache-2.0
//
// OpenAPI's security requirements, which a service's guards and the gateway's authentication both add to an operation.
#pragma once

#include <boost/json/fwd.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace skerry::http::internal {

/// Marks an operation that needs a caller whose credentials the service cannot describe, as when it trusts the gateway.
inline constexpr std::string_view kCallerRequiredKey = "x-caller-required";

/// A header, with or without a word such as "Bearer" before the credentials, or a cookie.
struct SecurityScheme {
  std::string name;
  std::string word = {};
  bool is_cookie = false;
};

/// Makes the operation require one of `schemes` in addition to what it requires already, and adds them to
/// `components`. The same scheme gets the same key in every document.
void add_security(boost::json::object& operation, boost::json::object& components,
                  const std::vector<SecurityScheme>& schemes, bool is_required);

}  // namespace skerry::http::internal
