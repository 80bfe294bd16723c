// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/routing/prefix_mapping.h"

#include <fmt/format.h>

#include <vector>

#include "skerry/base/internal/text.h"

namespace skerry::platform::gateway {
namespace {

std::string joined_path(std::string_view prefix, std::string_view rest) {
  return fmt::format("{}{}", prefix.empty() && !rest.starts_with('/') ? "/" : prefix, rest);
}

bool is_below_prefix(std::string_view path, std::string_view prefix) {
  return path.starts_with(prefix) &&
         (path.size() == prefix.size() || path.find_first_of("/?#", prefix.size()) == prefix.size());
}

}  // namespace

std::string PrefixMapping::to_upstream(std::string_view target) const {
  return joined_path(inner, target.substr(matched.size()));
}

std::optional<std::string> PrefixMapping::to_client(std::string_view path) const {
  if (!path.starts_with('/') || !is_below_prefix(path, inner)) return std::nullopt;
  if (!announced.empty() && is_below_prefix(path, announced)) return std::nullopt;
  const std::string_view rest = path.substr(inner.size());
  // Browsers read a second slash or a backslash, even after a tab, as the start of another host.
  if (rest.find_first_of("/\\\t", 1) == 1) return std::nullopt;
  return joined_path(matched, rest);
}

void PrefixMapping::restore_location(http::Headers& response) const {
  const std::string_view location = response.get("location").value_or("");
  if (knows_prefix && is_below_prefix(location, matched)) return;
  if (const auto mapped = to_client(location)) (void)response.set("location", *mapped);
}

std::string PrefixMapping::with_client_path(std::string_view cookie) const {
  // Browsers accept such a cookie only for the path /.
  if (equals_ignoring_case(cookie.substr(0, sizeof "__Host-" - 1), "__Host-")) return std::string(cookie);
  std::string line(take_until(cookie, ';'));
  while (!cookie.empty()) {
    const std::string_view attribute = take_until(cookie, ';');
    std::string_view value = attribute;
    const bool is_path = equals_ignoring_case(trim(take_until(value, '=')), "path");
    // A cookie for / must also be sent to the bare prefix.
    value = trim(value) == "/" && !inner.empty() ? inner : trim(value);
    std::optional<std::string> path = is_path ? to_client(value) : std::nullopt;
    if (path && value == "/" && path->size() > 1) path->pop_back();
    line.append(";").append(path && !path->contains(';') ? " Path=" + *path : std::string(attribute));
  }
  return line;
}

void PrefixMapping::restore_cookie_paths(http::Headers& response) const {
  std::vector<std::string> lines;
  for (const std::string_view cookie : response.get_all("set-cookie")) lines.push_back(with_client_path(cookie));
  response.remove("set-cookie");
  for (const std::string& line : lines) (void)response.add("set-cookie", line);
}

}  // namespace skerry::platform::gateway
