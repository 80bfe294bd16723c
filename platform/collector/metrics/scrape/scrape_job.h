// SPDX-License-Identifier: Apache-2.0
//
// What the targets of one entry in the settings share, and how the entry and an address become a target.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "platform/collector/metrics/scrape/relabeler.h"
#include "platform/collector/metrics_settings.h"

namespace skerry::platform::collector {

/// How the series of a page get their final labels.
struct SeriesRules {
  bool honor_labels = false;
  Relabeler relabeler = {};
};

struct ScrapeJob {
  SeriesRules series = {};
  Relabeler target_rules = {};
  /// If there is a user, `secret` is its password. Otherwise `secret` follows `scheme` in the header Authorization.
  std::string user = {};
  std::string scheme = {};
  Secret secret = {};
  /// Null for the system's CAs.
  std::shared_ptr<net::TlsClient> tls = {};

  /// Blocks to read certificates. Errors name the key of `entry`.
  static Result<std::shared_ptr<const ScrapeJob>> make(const StaticTarget& entry, const ScrapeSettings& settings);
};

struct ScrapeTarget {
  enum class Kind : std::uint8_t { kHttp, kCollector, kLostService, kDropped };

  Kind kind = Kind::kHttp;
  Labels labels;
  std::string url = {};
  std::chrono::milliseconds interval{};
  std::chrono::milliseconds timeout{};
  std::shared_ptr<const ScrapeJob> job = {};
  /// The labels before relabelling, without the URL's parameters. Empty unless the target is static.
  Labels discovered = {};
  /// Why the result of relabelling cannot be scraped, or empty.
  std::string problem = {};

  /// The job as the settings name it.
  std::string_view pool() const { return (discovered.empty() ? labels : discovered).get("job"); }
  friend std::strong_ordering operator<=>(const ScrapeTarget&, const ScrapeTarget&) = default;
};

/// Applies the job's rules to a static target whose URL has a scheme and a path, and adds the label `instance`.
ScrapeTarget relabelled(ScrapeTarget target);

}  // namespace skerry::platform::collector
