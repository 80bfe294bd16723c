// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/limits/limit_headers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <limits>

namespace skerry::platform::gateway {
namespace {

std::int64_t reset_seconds(const LimitCharge& charge) {
  return std::chrono::ceil<std::chrono::seconds>(charge.decision.reset).count();
}

/// Keeps the list on one line, because many clients read only the first.
void add_limit_item(http::Headers& headers, std::string_view name, std::string_view item) {
  if (!headers.contains(name)) return headers.add_validated(name, item);
  (void)headers.set(name, fmt::format("{}, {}", fmt::join(headers.get_all(name), ", "), item));
}

void add_standard_limit_headers(http::Headers& headers, const LimitCharge& charge) {
  add_limit_item(headers, "ratelimit-policy", charge.limit->policy());
  fmt::memory_buffer item;
  fmt::format_to(fmt::appender(item), "\"{}\";r={}", charge.limit->policy_name(), charge.decision.remaining);
  if (charge.decision.reset.count() > 0) fmt::format_to(fmt::appender(item), ";t={}", reset_seconds(charge));
  add_limit_item(headers, "ratelimit", {item.data(), item.size()});
}

/// These describe only the limit with the fewest remaining requests.
void add_legacy_limit_headers(http::Headers& headers, const LimitCharge& charge) {
  const std::string_view shown = headers.get("ratelimit-remaining").value_or("");
  std::uint32_t fewest = std::numeric_limits<std::uint32_t>::max();
  std::from_chars(shown.begin(), shown.end(), fewest);
  if (charge.decision.remaining >= fewest) return;
  (void)headers.set("ratelimit-limit", std::to_string(charge.limit->settings().rule.requests));
  (void)headers.set("ratelimit-remaining", std::to_string(charge.decision.remaining));
  (void)headers.set("ratelimit-reset", std::to_string(reset_seconds(charge)));
}

}  // namespace

void add_limit_headers(http::Headers& headers, std::span<const LimitCharge> charges, LimitHeaders style) {
  for (const LimitCharge& charge : charges) {
    if (style == LimitHeaders::kStandard) add_standard_limit_headers(headers, charge);
    if (style == LimitHeaders::kLegacy) add_legacy_limit_headers(headers, charge);
    if (!charge.decision.allowed)
      (void)headers.set("retry-after", std::to_string(std::max<std::int64_t>(reset_seconds(charge), 1)));
  }
}

}  // namespace skerry::platform::gateway
