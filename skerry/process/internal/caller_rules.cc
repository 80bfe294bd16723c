// SPDX-License-Identifier: Apache-2.0
#include "skerry/process/internal/caller_rules.h"

#include <algorithm>
#include <array>

#include "skerry/http/internal/client_error.h"
#include "skerry/http/internal/header_spelling.h"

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

/// Every method and path that the program might take a request to have.
struct Readings {
  std::vector<std::string_view> methods;
  std::vector<std::string_view> paths;
};

Readings readings_of(std::string_view method, std::string_view path, const http::Headers& headers) {
  Readings readings{{method}, {path}};
  for (const auto [name, value] : headers) {
    const auto is = [&name](std::string_view known) { return http::internal::reads_as_header(name, known); };
    if (is("x-http-method-override") || is("x-http-method") || is("x-method-override")) {
      readings.methods.push_back(value);
    } else if (is("x-original-url") || is("x-rewrite-url")) {
      readings.paths.push_back(value.substr(0, value.find('?')));
    } else if (is("script_name") || is("path_info")) {
      // WSGI servers differ in what they leave of the path.
      readings.paths.emplace_back("/");
    }
  }
  return readings;
}

bool allows(const CallerRule& rule, std::string_view caller, const Readings& readings) {
  const auto has_method = [&](std::string_view one) { return rule.methods.empty() || is_listed(rule.methods, one); };
  const auto has_path = [&](std::string_view one) { return is_below_prefix(one, rule.path_prefix); };
  return (is_listed(rule.from, caller) || is_listed(rule.from, "*")) &&
         std::ranges::all_of(readings.methods, has_method) && std::ranges::all_of(readings.paths, has_path);
}

}  // namespace

Result<> check_caller(const std::vector<CallerRule>& rules, const net::TlsInfo* tls, std::string_view method,
                      std::string_view path, const http::Headers& headers) {
  const std::optional<std::string_view> caller = spiffe_id_of(tls);
  if (!caller)
    return fail(Error::permission_denied("the caller's certificate must have exactly one URI, its SPIFFE ID"));
  const Readings readings = readings_of(method, path, headers);
  if (std::ranges::any_of(rules, [&](const CallerRule& rule) { return allows(rule, *caller, readings); })) return {};
  const bool is_overridden = readings.methods.size() > 1 || readings.paths.size() > 1;
  return fail(Error::permission_denied("no policy allows {} to call {} {}{}; add one to `policies` in the project file",
                                       *caller, method, path,
                                       is_overridden ? " with a header that overrides the method or the path" : "")
                  .with_detail("reason", std::string(http::internal::kCallerDeniedReason)));
}

bool is_unlisted_caller(const net::TlsInfo* tls, const std::vector<std::string>& trusted) {
  const std::optional<std::string_view> id = spiffe_id_of(tls);
  return id && !is_listed(trusted, "*") && !is_listed(trusted, *id) &&
         !is_listed(trusted, id->substr(id->rfind('/') + 1));
}

std::optional<std::string_view> spiffe_id_of(const net::TlsInfo* tls) {
  if (tls == nullptr || !tls->peer || tls->peer->uris.size() != 1 || !tls->peer->uris[0].starts_with("spiffe://")) {
    return std::nullopt;
  }
  return tls->peer->uris[0];
}

}  // namespace skerry::internal
