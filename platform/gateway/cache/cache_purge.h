// SPDX-License-Identifier: Apache-2.0
//
// CachePurge decides which responses a PurgeRequest selects. Tags are read from the stored headers, so the cache keeps
// no index of them. Immutable.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "platform/gateway/purge_request.h"
#include "skerry/base/result.h"
#include "skerry/http/headers.h"

namespace skerry::platform::gateway {

class CachePurge {
 public:
  /// Paths, prefixes and tags together.
  static constexpr std::size_t kMaxSelectors = 256;

  /// Fails with INVALID_ARGUMENT if the request selects nothing, or has an entry that no response could match.
  static Result<CachePurge> make(const PurgeRequest& request);

  /// `resource` is that of a CacheKey.
  bool selects(std::string_view resource, const http::Headers& response) const;

 private:
  bool selects_target(std::string_view target) const;
  bool selects_tag(const http::Headers& response) const;

  /// Routing keys, each with a query that starts with "?" or is empty.
  std::set<std::pair<std::string, std::string>> paths_;
  std::vector<std::string> prefixes_;
  std::set<std::string, std::less<>> tags_;
  std::string host_;
};

}  // namespace skerry::platform::gateway
