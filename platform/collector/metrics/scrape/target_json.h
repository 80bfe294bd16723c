// SPDX-License-Identifier: Apache-2.0
//
// The bodies of GET /api/v1/targets and GET /api/v1/http_sd, in Prometheus's formats.
#pragma once

#include <chrono>
#include <span>
#include <string>

#include "platform/collector/metrics/scrape/target_finder.h"

namespace skerry::platform::collector {

struct TargetStatus {
  ScrapeTarget target;
  std::chrono::milliseconds timeout{};
  /// 0 before the first scrape.
  Timestamp last_scrape = 0;
  double last_seconds = 0;
  std::string last_error = {};
  /// For a scrape that succeeded, what became of the samples that are not stored.
  std::string last_warning = {};
};

/// Omits tokens and the queries of URLs.
std::string targets_json(std::span<const TargetStatus> targets, std::span<const ScrapeTarget> dropped);
/// Lists the instances that have an admin address.
std::string http_sd_json(std::span<const discovery::Instance> instances);

}  // namespace skerry::platform::collector
