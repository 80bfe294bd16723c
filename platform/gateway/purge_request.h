// SPDX-License-Identifier: Apache-2.0
//
// The request and the result of POST /gateway/cache/purge on a gateway's admin listener.
#pragma once

#include <boost/describe/class.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace skerry::platform::gateway {

/// Selects the cached responses that match any path, prefix or tag.
struct PurgeRequest {
  /// As clients send them. A path without a query selects every query.
  std::vector<std::string> paths = {};
  /// Whole segments, as in a route's `path_prefix`.
  std::vector<std::string> prefixes = {};
  /// From a response's Cache-Tag or Surrogate-Key.
  std::vector<std::string> tags = {};
  /// Restricts all of them to one host name. Empty: all hosts.
  std::string host = {};
};
BOOST_DESCRIBE_STRUCT(PurgeRequest, (), (paths, prefixes, tags, host))

struct PurgeResult {
  /// The stored responses that were removed.
  std::uint64_t purged = 0;
};
BOOST_DESCRIBE_STRUCT(PurgeResult, (), (purged))

}  // namespace skerry::platform::gateway
