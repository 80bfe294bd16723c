// SPDX-License-Identifier: Apache-2.0
//
// Parses the headers that control caching: Cache-Control (RFC 9111 section 5.2, RFC 5861), CDN-Cache-Control
// (RFC 9213), Expires, Vary and Age.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>
#include <vector>

#include "skerry/http/headers.h"

namespace skerry::platform::gateway {

/// Larger durations are reduced to this (RFC 9111 section 1.2.2).
inline constexpr std::chrono::seconds kMaxDeltaSeconds{1LL << 31};

/// The directives of a request or a response. Invalid input gets the most restrictive reading: an invalid duration is
/// zero, the smallest of repeated durations counts, and a malformed directive means no-store.
struct CacheControl {
  using Duration = std::optional<std::chrono::seconds>;

  static CacheControl of(const http::Headers& headers);
  /// The directives that a response addresses to gateways, in CDN-Cache-Control (RFC 9213) or Surrogate-Control.
  /// Their values are not read.
  static CacheControl targeted(const http::Headers& response);
  /// The directives of CDN-Cache-Control with their values. Returns nullopt if the header must be ignored: it is
  /// missing, empty or invalid, or a duration in it is not a whole number of seconds.
  static std::optional<CacheControl> for_cdn(const http::Headers& response);

  bool no_store = false;
  /// Implies `no_store`. The directive may have been meant as `private`.
  bool is_malformed = false;
  /// `no-cache` and `private` apply to the whole response even if they name headers.
  bool no_cache = false;
  bool is_private = false;
  bool is_public = false;
  /// Also set by proxy-revalidate.
  bool must_revalidate = false;
  bool must_understand = false;
  bool only_if_cached = false;
  Duration max_age;
  Duration s_maxage;
  Duration min_fresh;
  Duration max_stale;
  Duration stale_while_revalidate;
  Duration stale_if_error;
};

/// The non-empty members of all comma-separated headers called `name`, which must be in lower case.
std::vector<std::string_view> list_members(const http::Headers& headers, std::string_view name);

/// Returns zero unless `text` consists of digits.
std::chrono::seconds parse_delta_seconds(std::string_view text);

/// Like http::parse_http_date(), but accepts only the exact formats, in any case (RFC 9111 sections 4.2 and 5.3).
std::optional<std::chrono::sys_seconds> parse_expires(std::string_view text);

}  // namespace skerry::platform::gateway
