// SPDX-License-Identifier: Apache-2.0
//
// CacheEntry is one stored response. It is immutable once stored, so workers share it without a lock.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "platform/gateway/cache/cache_key.h"
#include "platform/gateway/cache/cached_body.h"
#include "platform/gateway/cache/freshness.h"
#include "skerry/http/conditional.h"

namespace skerry::platform::gateway {

struct CacheEntry {
  /// Creates an entry without content, for the requests that `response` applies to.
  CacheEntry(CacheKey with_key, const RequestContext& request, const http::Headers& response,
             const CacheSettings& settings);

  CacheKey key;
  /// The names in Vary, and the request's values for them.
  std::vector<std::string> vary;
  std::string selected;
  /// The setting with which `selected` was made; the entry may outlive it.
  bool normalizes_vary;
  /// Null if the entry only records that the last response could not be stored, so that requests do not queue for it.
  std::shared_ptr<const CachedBody> body;
  http::ResponseHead head;
  http::Validators validators;
  Freshness freshness;

  void set_content(http::ResponseHead response, std::shared_ptr<const CachedBody> content, const FetchTimes& times,
                   const CacheSettings& settings);
  /// Whether the entry may be served in place of an upstream's error.
  bool may_replace_error(const CacheControl& request, Freshness::TimePoint now) const;
  /// An estimate of the memory in use.
  std::size_t size_bytes() const;

  /// The response to a GET or HEAD request, which may be conditional or ask for a range.
  http::Response respond(const http::RequestHead& request, Freshness::TimePoint now) const;
  /// Makes a request conditional on this entry (RFC 9111 section 4.3.1).
  void add_conditions(http::Headers& request) const;
  /// The head with the headers of a 304 applied, or nullopt if the 304 is about another representation.
  std::optional<http::ResponseHead> updated_head(const http::Headers& not_modified) const;
};

using CacheEntryPtr = std::shared_ptr<const CacheEntry>;

}  // namespace skerry::platform::gateway
