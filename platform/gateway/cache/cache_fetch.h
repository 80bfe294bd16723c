// SPDX-License-Identifier: Apache-2.0
//
// CacheFetch asks the upstream for a response that the cache lacks or must validate, and stores the outcome. A storable
// body is buffered at the upstream's pace, so a slow client cannot delay the requests that wait for the same response.
#pragma once

#include <memory>

#include "platform/gateway/cache/cache_store.h"
#include "platform/gateway/stage/stage.h"

namespace skerry::platform::gateway {

struct CacheFetch {
  /// Both live as long as the request's context.
  CacheStore* store;
  const CacheSettings* settings;
  CacheKey key;
  bool has_credentials = false;
  CacheStore::Lookup seen;

  /// Set by run(): the upstream's status, and whether its response was stored.
  int upstream_status = 0;
  bool is_stored = false;

  bool has_content() const { return seen.entry && seen.entry->body; }
  /// Sends the GET request in `context` through the rest of the chain. `asked` is a copy of it that later stages do not
  /// change.
  Task<http::Response> run(RequestContext* context, const RequestContext* asked, Next next);

 private:
  Task<http::Response> keep(const RequestContext* asked, http::Response response, FetchTimes times);
  http::Response keep_content(const RequestContext& asked, http::ResponseHead head,
                              std::shared_ptr<const CachedBody> body, const FetchTimes& times);
  void mark_unstorable(const RequestContext& asked, const http::Headers& response) const;
};

}  // namespace skerry::platform::gateway
