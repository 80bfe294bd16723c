// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/limits/limit_settings.h"

#include <algorithm>
#include <array>
#include <utility>

#include "platform/gateway/stage/range_checks.h"
#include "skerry/http/headers.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::array<std::string_view, 6> kLimitSources = {"address", "subject", "key", "route", "header:", "claim:"};
constexpr std::uint32_t kMaxLimitedClients = 20'000'000;

void add_period(Fields& fields, LimitRule& rule) {
  if (rule.kind == LimitKind::kQuota) {
    rule.per = std::chrono::days(1);
    add_positive(fields, "per", rule.per,
                 "The period. Periods are aligned to Unix time, so a day starts at 00:00 UTC.");
    if (rule.per.count() % 1000 != 0) fields.check(fail(invalid_field("per", "expected whole seconds")));
    return;
  }
  add_positive(fields, "per", rule.per, "The time in which a client regains `requests`.");
  std::optional<std::uint32_t> burst;
  add_positive(fields, "burst", burst, "The most requests at once after a pause. By default, `requests`.");
  rule.burst = burst.value_or(rule.requests);
  if (rule.per * (rule.burst / std::max<double>(rule.requests, 1)) > kMaxCheckedDuration) {
    fields.check(fail(invalid_field("burst", "takes more than a year to regain; use a quota")));
  }
}

template <LimitKind kKind>
void add_limits(Fields& fields, std::vector<LimitSettings>& all, std::string_view text) {
  std::vector<LimitSettingsOf<kKind>> limits;
  fields.add(limit_kind_name(kKind), limits, text);
  all.insert(all.end(), limits.begin(), limits.end());
}

}  // namespace

std::string_view limit_kind_name(LimitKind kind) {
  constexpr std::array<std::string_view, 3> kNames = {"rate_limit", "quota", "concurrency_limit"};
  return kNames[std::to_underlying(kind)];
}

Result<LimitBy> LimitBy::parse(std::string_view text) {
  for (std::size_t i = 0; i < kLimitSources.size(); ++i) {
    if (!text.starts_with(kLimitSources[i])) continue;
    LimitBy by{.source = static_cast<Source>(i), .name = std::string(text.substr(kLimitSources[i].size()))};
    if (by.name.empty() == kLimitSources[i].ends_with(':')) break;
    if (by.source != Source::kHeader || http::is_valid_field_name(by.name)) return by;
  }
  return fail(
      Error::invalid_argument("expected address, subject, key, route, header:NAME or claim:NAME, got \"{}\"", text));
}

std::string LimitBy::to_string() const { return std::string(kLimitSources[std::to_underlying(source)]) + name; }

void LimitSettings::declare(Fields& fields) {
  fields.required("requests", rule.requests, "The number of requests allowed.");
  fields.check(check_positive("requests", rule.requests));
  if (rule.kind != LimitKind::kConcurrency) add_period(fields, rule);
  fields.add("by", by,
             "`address` (the default), `subject`, `key`, `route`, `header:NAME` or `claim:NAME`. An IPv6 address "
             "counts by its /64. A request without that value counts by its address. A header such as "
             "`X-Forwarded-For` counts the address that trusted proxies report.");
  if (fields.add("name", name, "Routes whose limits have the same name and settings share their counters.") &&
      !http::is_valid_field_name(name)) {
    fields.check(fail(invalid_field("name", "use letters, digits, '-', '_' and '.'")));
  }
  fields.add("local", local, "Counts in each gateway separately, even if `limit_store` has a Redis.");
}

void LimitKeys::declare(Fields& fields) {
  add_limits<LimitKind::kRate>(
      fields, limits, "One rate limit, or a list. It is a token bucket. A route may have 8 limits of all kinds.");
  add_limits<LimitKind::kQuota>(fields, limits, "One quota, or a list.");
  add_limits<LimitKind::kConcurrency>(
      fields, limits,
      "One limit on requests in flight, or a list. A request counts until its response body or WebSocket ends.");
  fields.add("limit_headers", headers,
             "Which response headers tell a client its allowance. `standard` is `RateLimit` and `RateLimit-Policy`, "
             "and `legacy` is `RateLimit-Limit`, `-Remaining` and `-Reset`.");
  if (limits.size() > kMaxLimitsPerRoute) {
    fields.check(fail(Error::invalid_argument("a route may have at most {} limits", kMaxLimitsPerRoute)));
  }
  for (const LimitSettings& limit : limits) {
    if (!limit.name.empty() && std::ranges::count(limits, limit.name, &LimitSettings::name) > 1) {
      fields.check(fail(Error::invalid_argument("two limits are named {}; rename one", limit.name)));
    }
  }
}

void LimitStoreSettings::declare(Fields& fields) {
  add_in_range(
      fields, "max_clients", max_clients, 1, kMaxLimitedClients,
      "The counters in memory for each kind of limit, at 66 bytes each. With more clients, a new counter replaces one "
      "that has expired, or else the least used. Counters survive a reload that keeps this key and their rate.");
  fields.add("redis", redis,
             "The URL of a Redis through which gateways share their counters. A request costs up to two round trips. "
             "The keys are hashes and expire, but their number has no limit, so set `maxmemory`.");
  fields.add("password", password, "The password for Redis, if it is not in the URL.");
  fields.add("ca", ca, "The certificate authorities for a `rediss://` URL, instead of the system's.");
  add_positive(fields, "timeout", timeout, "How long Redis may be silent before the local counters decide.");
  add_positive(fields, "lease_time", lease_time,
               "How long the requests of a gateway that died still count as in flight.");
  if (fields.add("key_prefix", key_prefix,
                 "Separates groups of gateways in one Redis. In a Redis Cluster, all its keys are in one slot.") &&
      key_prefix.empty()) {
    fields.check(fail(invalid_field("key_prefix", "must not be empty")));
  }
}

void LimitStoreKeys::declare(Fields& fields) {
  fields.add("limit_store", limit_store, "Where limits keep their counters.");
}

}  // namespace skerry::platform::gateway
