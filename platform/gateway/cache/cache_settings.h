// SPDX-License-Identifier: Apache-2.0
//
// The settings of the response cache.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "platform/settings/fields.h"
#include "skerry/http/headers.h"

namespace skerry::platform::gateway {

struct CacheSettings {
  /// These answer one request's range, conditions or credentials, or must not be stored according to RFC 6585.
  static constexpr int kNeverStored[] = {206, 304, 401, 407, 412, 416, 428, 429, 431, 511};

  std::chrono::milliseconds default_ttl{0};
  std::chrono::milliseconds max_heuristic_ttl{0};
  std::chrono::milliseconds stale_while_revalidate{0};
  std::chrono::milliseconds stale_if_error{0};
  std::chrono::milliseconds max_wait{5000};
  ByteSize max_body_size{1024 * 1024};
  std::vector<std::string> credential_headers;
  std::vector<std::string> ignore_cookies;
  std::vector<std::string> ignore_query;
  std::vector<int> extra_statuses;
  bool cdn_cache_control = false;
  bool normalize_vary = false;
  bool share_public = false;
  bool ignore_client_directives = false;

  void declare(Fields& fields) {
    fields.add("default_ttl", default_ttl, "How long a response is fresh if it has neither `max-age` nor `Expires`.");
    fields.add("max_heuristic_ttl", max_heuristic_ttl,
               "If set, such a response is fresh for a tenth of the time since its `Last-Modified`, up to this long.");
    fields.add("stale_while_revalidate", stale_while_revalidate,
               "How long a stale response is served while it is refreshed, unless the response says otherwise.");
    fields.add("stale_if_error", stale_if_error,
               "How long a stale response is served while the upstream fails, unless the response says otherwise. "
               "Neither this key nor the previous one applies under `s-maxage`, `must-revalidate` or `no-cache`.");
    fields.add("max_wait", max_wait, "How long a request waits for an identical one, or for a body to be buffered.");
    fields.add("max_body_size", max_body_size, "Larger responses are not stored. At most 1/32 of `cache_size`.");
    fields.add("credential_headers", credential_headers,
               "Further request headers that identify a caller. A name that ends in `*` is a prefix.");
    if (!std::ranges::all_of(credential_headers, http::is_valid_field_name))
      fields.check(fail(invalid_field("credential_headers", "expected a list of header names")));
    fields.add("ignore_cookies", ignore_cookies,
               "Cookies that neither the cache nor the upstream gets, such as `_ga*`. A final `*` matches any rest.");
    fields.add("ignore_query", ignore_query, "The same for query parameters, such as `utm_*`.");
    const auto is_name = [](std::string_view name) {
      return !name.empty() && name.substr(0, name.size() - 1).find_first_of("*,^|") == std::string_view::npos;
    };
    for (const auto& [key, names] : {std::pair("ignore_cookies", &ignore_cookies), {"ignore_query", &ignore_query}}) {
      if (!std::ranges::all_of(*names, is_name))
        fields.refuse(key, "expected a list of names, not expressions; a * must come last");
    }
    fields.add("extra_statuses", extra_statuses,
               "Further statuses, such as 400 or 503, that are stored if the response states its lifetime. List only "
               "those that do not depend on who asks.");
    for (const int status : extra_statuses) {
      if (status < 200 || status > 599 || std::ranges::count(kNeverStored, status) > 0)
        fields.check(fail(invalid_field("extra_statuses", fmt::format("status {} cannot be stored", status))));
    }
    fields.add("cdn_cache_control", cdn_cache_control,
               "Follows `CDN-Cache-Control` (RFC 9213) in place of `Cache-Control` and `Expires`. But `private` there "
               "still counts, and so does `no-store` for requests with credentials.");
    fields.add("normalize_vary", normalize_vary,
               "Ignores case and spacing in `Accept-Language` and `Accept-Encoding` when it selects a variant.");
    fields.add("share_public", share_public,
               "Lets callers with credentials share responses that are marked `public` or `s-maxage`.");
    fields.add("ignore_client_directives", ignore_client_directives,
               "Ignores `Cache-Control` and `Pragma` in requests, so that clients cannot force a revalidation.");
  }
};

struct CacheKeys {
  std::optional<CacheSettings> cache;

  void declare(Fields& fields) {
    fields.add("cache", cache,
               "Stores and reuses responses (RFC 9111). The statuses are 200, 203, 204, 300, 301, 308, 404, 405, 410, "
               "414 and 501, and with a stated lifetime 302, 303 and 307. A URL has at most 32 variants.");
  }
};

struct CacheGatewayKeys {
  ByteSize cache_size{64 * 1024 * 1024};

  void declare(Fields& fields) {
    fields.add("cache_size", cache_size,
               "The memory for cached responses of all routes. The least recently used are evicted. With bodies in "
               "transit, the cache holds up to twice as much.");
  }
};

}  // namespace skerry::platform::gateway
