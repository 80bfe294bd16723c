// SPDX-License-Identifier: Apache-2.0
//
// CacheKey says which requests may share a response.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace skerry::platform::gateway {

struct CacheSettings;
struct RequestContext;

struct CacheKey {
  static CacheKey of(const RequestContext& context, bool has_credentials);

  /// The host and target that the client asked for. Invalidation removes everything under it.
  std::string resource;
  /// What else selects the response without appearing in Vary: the route, the release, the scheme, the forwarded host,
  /// and whether the caller has credentials.
  std::string partition;
};

std::string cache_resource(std::string_view authority, std::string_view target);

/// The request's values of the headers that a response's Vary names, in lower case, as one comparable string.
/// `normalize` is the setting normalize_vary.
std::string selecting_values(const RequestContext& context, const std::vector<std::string>& vary, bool normalize);

/// Whether the gateway has identified the caller, or the service might. Errs on the side of true.
bool carries_credentials(const RequestContext& context, const CacheSettings& settings);

}  // namespace skerry::platform::gateway
