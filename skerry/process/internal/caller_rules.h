// SPDX-License-Identifier: Apache-2.0
//
// The rules that say who may call a service, by the SPIFFE ID in the caller's certificate. `skerry dev` and
// `skerry deploy` derive them from the project file's `policies` and pass them as a JSON array.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/json.h"
#include "skerry/http/headers.h"
#include "skerry/net/tls.h"

namespace skerry::internal {

inline constexpr const char* kCallerRulesVariable = "SKERRY_ALLOWED_CALLERS";

struct CallerRule {
  /// SPIFFE IDs, or "*" for everybody who has one.
  std::vector<std::string> from;
  /// Matches whole segments. Empty: every path.
  std::string path_prefix = {};
  /// Empty: every method.
  std::vector<std::string> methods = {};
};
BOOST_DESCRIBE_STRUCT(CallerRule, (), (from, path_prefix, methods))

/// Fails with PERMISSION_DENIED, naming the caller, unless a rule allows the request. `path` is still percent-encoded.
/// Some frameworks take the method or the path from a header, so the rule must also allow what those `headers` say.
Result<> check_caller(const std::vector<CallerRule>& rules, const net::TlsInfo* tls, std::string_view method,
                      std::string_view path, const http::Headers& headers = {});

/// Whether the peer has a SPIFFE ID that is not among `trusted`, which has IDs, last segments of IDs, or "*".
bool is_unlisted_caller(const net::TlsInfo* tls, const std::vector<std::string>& trusted);

/// The peer's SPIFFE ID, if its certificate has exactly one URI and that is one. `tls` may be null.
std::optional<std::string_view> spiffe_id_of(const net::TlsInfo* tls);

}  // namespace skerry::internal
