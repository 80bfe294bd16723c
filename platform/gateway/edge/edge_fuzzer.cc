// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the parsers of caching headers, header templates, cookies and TLS hellos, and what the access log makes of a
// request.
#include <algorithm>

#include "platform/gateway/access_log/access_record.h"
#include "platform/gateway/cache/cache_settings.h"
#include "platform/gateway/cache/freshness.h"
#include "platform/gateway/header_rules/header_template.h"
#include "platform/gateway/routing/prefix_mapping.h"
#include "platform/gateway/tls/client_hello.h"
#include "skerry/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::platform::gateway;
  const std::string text(reinterpret_cast<const char*>(data), size);
  (void)HeaderTemplate::parse(text);
  SKERRY_CHECK(parse_client_hello(text) || size < kMaxClientHelloBytes, "a hello is never buffered without end");

  skerry::http::Headers cookies;
  if (cookies.add("set-cookie", text)) {
    PrefixMapping{.inner = "/old", .matched = "/new", .announced = "/new"}.restore_cookie_paths(cookies);
    SKERRY_CHECK(cookies.size() == 1, "no cookie is lost");
  }

  skerry::http::ResponseHead response;
  for (const char* name : {"cache-control", "age", "date", "expires", "vary", "cdn-cache-control", "last-modified"})
    (void)response.headers.add(name, text);
  const CacheSettings settings{.max_heuristic_ttl = std::chrono::hours(1), .cdn_cache_control = true};
  (void)parse_expires(text);
  const Freshness freshness(response.headers, {}, settings);
  SKERRY_CHECK(freshness.age({}).count() >= 0 && freshness.lifetime().count() >= 0, "durations are never negative");
  (void)freshness.reuse(CacheControl::of(response.headers), {});
  if (response.headers.set("cache-control", text + ", private")) {
    SKERRY_CHECK(!is_storable(response, false, {}) && !is_storable(response, false, settings),
                 "no directive can hide `private`");
  }

  const std::string names[] = {"page"};
  const AccessRecord record{.path = loggable_url(text), .query = loggable_query(text, names), .subject = text};
  SKERRY_CHECK(record.path.find_first_of("?#;") == std::string::npos, "a logged URL has no parameters");
  for (const AccessLogFormat format : {AccessLogFormat::kJson, AccessLogFormat::kCombined}) {
    SKERRY_CHECK(std::ranges::count(record.format(format), '\n') == 1, "a record is one line");
  }
  return 0;
}
