// SPDX-License-Identifier: Apache-2.0
#include "skerry/process/internal/caller_rules.h"

#include <algorithm>
#include <array>

namespace skerry::internal {
namespace {

// A program behind a sidecar might resolve such a path to one outside the prefix.
bool may_leave_its_prefix(std::string_view path) {
  static constexpr std::array<std::string_view, 8> kEscapes{"/..", "\\", "%2e", "%2E", "%2f", "%2F", "%5c", "%5C"};
  return std::ranges::any_of(kEscapes, [path](std::string_view escape) { return path.contains(escape); });
}

bool is_below_prefix(std::string_view path, std::string_view prefix) {
  if (prefix.ends_with('/')) prefix.remove_suffix(1);
  if (prefix.empty()) return true;
  return path.starts_with(prefix) && (path.size() == prefix.size() || path[prefix.size()] == '/') &&
         !may_leave_its_prefix(path);
}

bool is_listed(const std::vector<std::string>& list, std::string_view item) {
  return std::ranges::find(list, item) != list.end();
}

}  // namespace

Result<> check_caller(const std::vector<CallerRule>& rules, const net::TlsInfo* tls, std::string_view method,
                      std::string_view path) {
  if (tls == nullptr || !tls->peer || tls->peer->uris.size() != 1 || !tls->peer->uris[0].starts_with("spiffe://")) {
    return fail(Error::permission_denied("the caller's certificate must have exactly one URI, its SPIFFE ID"));
  }
  const std::string& caller = tls->peer->uris[0];
  for (const CallerRule& rule : rules) {
    if ((is_listed(rule.from, caller) || is_listed(rule.from, "*")) && is_below_prefix(path, rule.path_prefix) &&
        (rule.methods.empty() || is_listed(rule.methods, method))) {
      return {};
    }
  }
  return fail(Error::permission_denied("no policy allows {} to call {} {}; add one to `policies` in the project file",
                                       caller, method, path));
}

}  // namespace skerry::internal
