// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/cache/freshness.h"

#include <algorithm>

#include "platform/gateway/cache/cache_settings.h"
#include "skerry/http/conditional.h"

namespace skerry::platform::gateway {
namespace {

/// RFC 9110 section 15.1, except 206.
constexpr int kCacheableByDefault[] = {200, 203, 204, 300, 301, 308, 404, 405, 410, 414, 501};
constexpr int kCacheableIfExplicit[] = {302, 303, 307};

/// A heuristic lifetime is the time since the last change, divided by this (RFC 9111 section 4.2.2).
constexpr int kHeuristicDivisor = 10;

/// The headers of a response that apply to this cache.
struct GoverningHeaders {
  GoverningHeaders(const http::Headers& response, const CacheSettings& settings) {
    const std::optional<CacheControl> cdn = settings.cdn_cache_control ? CacheControl::for_cdn(response) : std::nullopt;
    is_targeted = cdn.has_value();
    control = cdn ? *cdn : CacheControl::of(response);
    if (!cdn) expires = response.get("expires");
  }

  bool states_lifetime() const { return control.max_age || control.s_maxage || expires; }

  CacheControl control;
  std::optional<std::string_view> expires;
  bool is_targeted = false;
};

bool may_be_shared(const http::Headers& response, const GoverningHeaders& governing, bool has_credentials) {
  // Unlike in RFC 9213, CDN-Cache-Control does not override `private`: it is often set for a whole site, while
  // `private` comes from the one handler that knows better. The same goes for `no-store` towards a known caller.
  const CacheControl general = CacheControl::of(response);
  if (general.is_private || general.is_malformed || response.contains("set-cookie")) return false;
  if (general.no_store && (has_credentials || !governing.is_targeted || !governing.states_lifetime())) return false;
  const CacheControl targeted = CacheControl::targeted(response);
  if (targeted.no_store || targeted.is_private || targeted.no_cache) return false;
  return !has_credentials || governing.control.is_public || governing.control.s_maxage;
}

std::optional<std::chrono::sys_seconds> heuristic_base(const http::Headers& response, const CacheSettings& settings) {
  if (settings.max_heuristic_ttl.count() <= 0) return std::nullopt;
  return http::parse_http_date(response.get("last-modified").value_or(""));
}

}  // namespace

bool is_storable(const http::ResponseHead& response, bool has_credentials, const CacheSettings& settings) {
  const http::Headers& headers = response.headers;
  const GoverningHeaders governing(headers, settings);
  const CacheControl& control = governing.control;
  if (!may_be_shared(headers, governing, has_credentials)) return false;
  if (std::ranges::count(list_members(headers, "vary"), std::string_view("*")) > 0) return false;
  if (headers.get("content-type").value_or("").starts_with("text/event-stream")) return false;
  const bool is_explicit = governing.states_lifetime();
  if (std::ranges::count(kCacheableByDefault, response.status) == 0) {
    // `must-understand` excludes a cache that knows the status only from a setting (RFC 9111 section 5.2.2.3).
    const bool is_allowed =
        std::ranges::count(kCacheableIfExplicit, response.status) > 0 ||
        (std::ranges::count(settings.extra_statuses, response.status) > 0 && !control.must_understand);
    return is_allowed && (is_explicit || (control.is_public && heuristic_base(headers, settings)));
  }
  if (headers.contains("etag") || headers.contains("last-modified")) return true;
  const auto configured = settings.default_ttl + settings.stale_while_revalidate + settings.stale_if_error;
  return !control.no_cache && (is_explicit || configured.count() > 0);
}

Freshness::Freshness(const http::Headers& response, const FetchTimes& times, const CacheSettings& settings)
    : received_(times.received) {
  const auto now = std::chrono::floor<std::chrono::seconds>(times.received_date);
  const auto date = http::parse_http_date(response.get("date").value_or("")).value_or(now);
  // RFC 9111 section 4.2.3.
  const std::vector<std::string_view> ages = list_members(response, "age");
  const Duration delay = std::chrono::floor<Duration>(times.received - times.requested);
  initial_age_ = std::max<Duration>(now - date, parse_delta_seconds(ages.empty() ? "" : ages.front()) + delay);

  const GoverningHeaders governing(response, settings);
  const CacheControl& control = governing.control;
  if (control.no_cache) return;
  if (control.s_maxage || control.max_age) {
    lifetime_ = control.s_maxage ? *control.s_maxage : *control.max_age;
  } else if (governing.expires) {
    lifetime_ = std::max(parse_expires(*governing.expires).value_or(date), date) - date;
  } else if (const std::optional<std::chrono::sys_seconds> changed = heuristic_base(response, settings)) {
    lifetime_ = std::clamp(Duration(date - *changed) / kHeuristicDivisor, Duration(0), settings.max_heuristic_ttl);
  } else {
    lifetime_ = settings.default_ttl;
  }
  if (control.must_revalidate) return;
  // s-maxage implies proxy-revalidate, which only the response itself can relax.
  allows_stale_ = !control.s_maxage;
  if (allows_stale_) {
    while_revalidating_ = settings.stale_while_revalidate;
    if_error_ = settings.stale_if_error;
  }
  if (control.stale_while_revalidate) while_revalidating_ = *control.stale_while_revalidate;
  if (control.stale_if_error) if_error_ = *control.stale_if_error;
}

Freshness::Duration Freshness::age(TimePoint now) const {
  return initial_age_ + std::chrono::floor<Duration>(now - received_);
}

Freshness::Reuse Freshness::reuse(const CacheControl& request, TimePoint now) const {
  const Duration staleness = age(now) - lifetime_;
  if (request.no_cache || (request.max_age && age(now) >= *request.max_age)) return Reuse::kValidate;
  if (request.min_fresh && -staleness < *request.min_fresh) return Reuse::kValidate;
  if (staleness < Duration(0)) return Reuse::kServe;
  if (staleness < while_revalidating_ && !request.max_age) return Reuse::kServeAndRefresh;
  return allows_stale_ && request.max_stale && staleness < *request.max_stale ? Reuse::kServe : Reuse::kValidate;
}

bool Freshness::may_replace_error(const CacheControl& request, TimePoint now) const {
  const Duration limit = allows_stale_ && request.stale_if_error ? Duration(*request.stale_if_error) : if_error_;
  return limit > Duration(0) && age(now) - lifetime_ < limit;
}

}  // namespace skerry::platform::gateway
