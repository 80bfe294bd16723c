// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/project/project_file.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "cmd/skerry/project/project_routes.h"
#include "cmd/skerry/this_program.h"

#include "skerry/http/internal/characters.h"

namespace skerry::cmd {
namespace {

// Names become parts of registry keys and of URLs.
bool is_service_name(std::string_view name) {
  return !name.empty() && name.size() <= 63 &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string_view::npos;
}

bool is_known_method(std::string_view method) {
  constexpr std::string_view kMethods[] = {"GET",     "HEAD",  "POST",  "PUT",      "PATCH",     "DELETE",
                                           "OPTIONS", "QUERY", "PURGE", "PROPFIND", "PROPPATCH", "MKCOL",
                                           "COPY",    "MOVE",  "LOCK",  "UNLOCK",   "REPORT",    "SEARCH"};
  return std::ranges::any_of(
      kMethods, [&](std::string_view known) { return http::internal::equals_ignoring_case(known, method); });
}

bool is_file(const std::filesystem::path& path) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(path, ignored);
}

}  // namespace

Result<> RouteEntry::validate() const {
  if (!path_prefix.empty() && !path_prefix.starts_with('/')) {
    return fail(invalid_field("path_prefix",
                              "expected a literal path that begins with /, such as /api; hosts, rules and regular "
                              "expressions are not supported"));
  }
  if (path_prefix.empty() && !methods.empty()) {
    return fail(
        invalid_field("methods", "requires a path_prefix; without one, the service's REST paths define the methods"));
  }
  if (!url.empty() && path_prefix.empty()) {
    return fail(invalid_field("path_prefix", "a route with a url needs one; / matches every path"));
  }
  if (url.empty() && !is_service_name(service)) {
    return fail(invalid_field("service",
                              "expected the name of a service in lower case (a-z, 0-9, - and _); for an address, write "
                              "url: http://host:port"));
  }
  if (deadline_ms == 0U) return fail(invalid_field("deadline_ms", "expected at least 1"));
  return {};
}

Result<> GatewayEntry::validate() const {
  if (idle_timeout_ms == 0U) return fail(invalid_field("idle_timeout_ms", "expected at least 1"));
  if (stream_idle_timeout_ms == 0U) return fail(invalid_field("stream_idle_timeout_ms", "expected at least 1"));
  if (const auto proxies = platform::gateway::TrustedProxies::parse(trusted_proxies); !proxies) {
    return fail(invalid_field("trusted_proxies", proxies.error().message()));
  }
  if (const auto table = platform::gateway::RouteTable::make(routes_of(*this)); !table) {
    return fail(invalid_field("routes", table.error().message()));
  }
  return {};
}

Result<> ServiceEntry::validate() const {
  if (!is_service_name(name)) {
    return fail(invalid_field("name", "expected 1 to 63 of the characters a-z, 0-9, - and _"));
  }
  if (instances < 1 || instances > kMaxInstances) {
    return fail(invalid_field("instances", fmt::format("expected 1 to {}", kMaxInstances)));
  }
  if (!config.is_null() && !config.is_object()) return fail(invalid_field("config", "expected a mapping"));
  return {};
}

Result<> ProjectFile::validate() const {
  if (services.size() > kMaxServices) {
    return fail(invalid_field("services", fmt::format("expected at most {} services", kMaxServices)));
  }
  std::set<std::string_view> names;
  for (std::size_t i = 0; i < services.size(); ++i) {
    if (names.insert(services[i].name).second) continue;
    return fail(
        invalid_field(fmt::format("services[{}].name", i),
                      fmt::format("duplicate service \"{}\"; use `instances:` to run several", services[i].name)));
  }
  return {};
}

void add_warnings(ProjectFile& project) {
  if (project.gateway.max_body_bytes == 0) {
    project.warnings.emplace_back("gateway.max_body_bytes: 0 does not mean unlimited; every request body is refused");
  }
  std::set<std::string_view> without_prefix;
  for (std::size_t i = 0; i < project.gateway.routes.size(); ++i) {
    const RouteEntry& route = project.gateway.routes[i];
    const auto warn = [&](std::string_view text) {
      project.warnings.push_back(fmt::format("gateway.routes[{}]: {}", i, text));
    };
    for (const std::string& method : route.methods) {
      if (!is_known_method(method)) warn(fmt::format("\"{}\" is not a common HTTP method; check its spelling", method));
    }
    if (route.url.ends_with('/') && route.path_prefix != "/") {
      warn("the url's trailing slash does not strip the prefix; the path is forwarded unchanged");
    }
    if (route.path_prefix.empty() && !without_prefix.insert(route.service).second) {
      warn("this route is shadowed by an earlier route to the same service; remove one");
    }
  }
}

Result<std::string> find_program(const std::string& program, const std::string& project_path) {
  const std::filesystem::path beside_file = std::filesystem::absolute(project_path).parent_path() / program;
  const std::filesystem::path beside_binary = this_program().parent_path() / program;
  for (const auto& candidate : {beside_file, beside_binary}) {
    if (::access(candidate.c_str(), X_OK) == 0 && is_file(candidate)) return candidate.string();
  }
  if (is_file(beside_file)) {
    return fail(Error::not_found("the program {} is not executable; run chmod +x on it", beside_file.string()));
  }
  if (program.contains(' ')) {
    return fail(
        Error::not_found("there is no program {}; a program takes no arguments here, so put the command in a script",
                         beside_file.string()));
  }
  return fail(Error::not_found("the program \"{}\" was not found at {} or {}; build it, or correct its name", program,
                               beside_file.string(), beside_binary.string()));
}

}  // namespace skerry::cmd
