// SPDX-License-Identifier: Apache-2.0
//
// Decides which sentinel to believe when they name different primaries. Does no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "skerry/net/address.h"
#include "skerry/redis/reply.h"

namespace skerry::redis::internal {

/// How many former primaries a worker remembers.
inline constexpr std::size_t kMaxReplacedPrimaries = 16;

struct SentinelReport {
  net::HostPort primary;
  /// The configuration epoch. It is missing if an ACL rule hides it.
  std::optional<std::int64_t> epoch = {};
};

/// Reads the replies to SENTINEL MASTER and SENTINEL GET-MASTER-ADDR-BY-NAME. Returns nullopt if they name no primary.
std::optional<SentinelReport> read_sentinel_report(const Reply& state, const Reply& address);

class PrimaryChoice {
 public:
  /// Whether the report overrules those before it, provided that its server answers as a primary.
  bool is_newer(const SentinelReport& report) const { return report.epoch.value_or(0) > epoch_; }
  /// Whether to ignore the report for as long as the chosen server answers as a primary.
  bool has_missed_failover(const SentinelReport& report) const;
  void follow(const SentinelReport& report);
  /// Returns true once for each chosen primary.
  bool take_warning() { return !std::exchange(has_warned_, true); }

 private:
  std::optional<net::HostPort> primary_;
  std::int64_t epoch_ = 0;
  /// The primaries before the chosen one, oldest first.
  std::deque<net::HostPort> replaced_;
  bool has_warned_ = false;
};

}  // namespace skerry::redis::internal
