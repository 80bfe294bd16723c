// SPDX-License-Identifier: Apache-2.0
//
// The settings of rate limits, quotas and concurrency limits, and of the store that holds their counters.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/gateway/limits/limit_rule.h"
#include "platform/settings/fields.h"

namespace skerry::platform::gateway {

inline constexpr std::size_t kMaxLimitsPerRoute = 8;

/// Whose requests are counted together.
struct LimitBy {
  enum class Source : std::uint8_t { kAddress, kSubject, kKey, kRoute, kHeader, kClaim };
  Source source = Source::kAddress;
  /// Of the header or claim.
  std::string name = {};

  static Result<LimitBy> parse(std::string_view text);
  std::string to_string() const;
};

struct LimitSettings {
  LimitRule rule;
  LimitBy by = {};
  std::string name = {};
  bool local = false;

  void declare(Fields& fields);
};

template <LimitKind kKind>
struct LimitSettingsOf : LimitSettings {
  LimitSettingsOf() : LimitSettings{.rule = {.kind = kKind}} {}
};

enum class LimitHeaders : std::uint8_t { kStandard, kLegacy, kNone };
BOOST_DESCRIBE_ENUM(LimitHeaders, kStandard, kLegacy, kNone)

/// The keys of a route.
struct LimitKeys {
  /// Of all kinds.
  std::vector<LimitSettings> limits;
  LimitHeaders headers = LimitHeaders::kStandard;

  void declare(Fields& fields);
};

struct LimitStoreSettings {
  std::uint32_t max_clients = 250'000;
  Secret redis;
  Secret password;
  FilePath ca;
  std::chrono::milliseconds timeout{100};
  std::chrono::milliseconds lease_time{30'000};
  std::string key_prefix = "skerry-limits";

  void declare(Fields& fields);
  bool operator==(const LimitStoreSettings&) const = default;
};

/// The gateway-wide keys.
struct LimitStoreKeys {
  LimitStoreSettings limit_store;

  void declare(Fields& fields);
};

/// The key that declares a limit of this kind, such as "rate_limit".
std::string_view limit_kind_name(LimitKind kind);

}  // namespace skerry::platform::gateway
