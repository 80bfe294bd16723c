// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/cache/cache_purge.h"

#include <algorithm>

#include "platform/gateway/routing/path.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/internal/characters.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::string_view kTagSeparators = ", \t";

std::pair<std::string, std::string> purged_path_and_query(std::string_view target) {
  const std::string_view path = target.substr(0, target.find('?'));
  return {routing_key(path), std::string(target.substr(path.size()))};
}

}  // namespace

Result<CachePurge> CachePurge::make(const PurgeRequest& request) {
  const std::size_t count = request.paths.size() + request.prefixes.size() + request.tags.size();
  if (count == 0 || count > kMaxSelectors)
    return fail(Error::invalid_argument("expected 1 to {} paths, prefixes and tags, got {}", kMaxSelectors, count));
  CachePurge purge;
  for (const std::string& path : request.paths) {
    if (!path.starts_with('/')) return fail(Error::invalid_argument("the path \"{}\" must begin with /", path));
    if (path.ends_with("/*"))
      return fail(Error::invalid_argument("a path has no wildcards; purge \"{}\" as a prefix",
                                          path.substr(0, path.size() - 1)));
    purge.paths_.insert(purged_path_and_query(path));
  }
  for (const std::string& prefix : request.prefixes) {
    if (!prefix.starts_with('/') || prefix.contains('?') || prefix.ends_with('*'))
      return fail(Error::invalid_argument("the prefix \"{}\" must begin with / and have no query or final *", prefix));
    purge.prefixes_.push_back(routing_key(prefix));
  }
  for (const std::string& tag : request.tags) {
    if (tag.empty() || tag.find_first_of(kTagSeparators) != std::string::npos)
      return fail(Error::invalid_argument("the tag \"{}\" must be one word without a comma", tag));
    purge.tags_.insert(tag);
  }
  purge.host_ = host_name(request.host);
  if (purge.host_.empty() != request.host.empty() ||
      !http::internal::all_of_class(request.host, http::internal::kHostCharacter)) {
    return fail(Error::invalid_argument("the host \"{}\" must be a name such as shop.example", request.host));
  }
  return purge;
}

bool CachePurge::selects(std::string_view resource, const http::Headers& response) const {
  const std::string_view authority = resource.substr(0, resource.find('/'));
  if (!host_.empty() && !equals_ignoring_case(host_name(authority), host_)) return false;
  return selects_target(resource.substr(authority.size())) || selects_tag(response);
}

bool CachePurge::selects_target(std::string_view target) const {
  if (paths_.empty() && prefixes_.empty()) return false;
  std::pair<std::string, std::string> asked = purged_path_and_query(target);
  if (paths_.contains(asked)) return true;
  asked.second.clear();
  const std::string& path = asked.first;
  return paths_.contains(asked) || std::ranges::any_of(prefixes_, [&](const std::string& prefix) {
           return path.starts_with(prefix) && (prefix.ends_with('/') || path == prefix || path[prefix.size()] == '/');
         });
}

bool CachePurge::selects_tag(const http::Headers& response) const {
  if (tags_.empty()) return false;
  for (auto [name, list] : response) {
    if (name != "cache-tag" && name != "surrogate-key") continue;
    while (!list.empty()) {
      const std::string_view tag = list.substr(0, list.find_first_of(kTagSeparators));
      if (tags_.contains(tag)) return true;
      list = trim_start(list.substr(tag.size()), kTagSeparators);
    }
  }
  return false;
}

}  // namespace skerry::platform::gateway
