// SPDX-License-Identifier: Apache-2.0
//
// TargetFinder decides what to scrape: the collector itself, the static targets, and the registered instances. A
// service that loses all its instances remains as a target without an address, so that its `up` is 0 instead of absent.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "platform/collector/metrics/scrape/scrape_job.h"
#include "platform/collector/metrics/series_storage.h"
#include "platform/collector/metrics_settings.h"
#include "skerry/discovery/instance.h"
#include "skerry/net/address.h"

namespace skerry::platform::collector {

inline constexpr std::string_view kCollectorJob = "collector";
/// After the collector starts, the services that it knew before have this long to register.
inline constexpr Timestamp kRegistrationGrace = 60'000;

/// job, service, instance, and version if the instance has one.
Labels instance_labels(const discovery::Instance& instance);

/// Not thread-safe.
class TargetFinder {
 public:
  /// Fails for an invalid URL, rule or certificate. Blocks.
  static Result<TargetFinder> make(const ScrapeSettings& settings);

  /// Learns from the stored `up` series which services had instances before a restart. Blocks.
  Result<> recall(const SeriesStorage& storage, Timestamp now);
  /// The names of the targets that are written as dns+HOST:PORT.
  std::vector<net::HostPort> dns_names() const;
  /// Makes each address of such a name a target. A name without addresses is one target, so that its `up` is 0.
  void set_addresses(const net::HostPort& name, const std::vector<net::Address>& addresses);
  /// Returns all targets, the fixed ones first, including those that relabelling has dropped.
  std::vector<ScrapeTarget> targets(std::span<const discovery::Instance> registered, Timestamp now);

 private:
  struct KnownService {
    Timestamp last_seen = 0;
    Timestamp reported_from = 0;
  };

  struct DnsTarget {
    net::HostPort name;
    /// Before relabelling.
    ScrapeTarget written;
    /// One for each address.
    std::vector<ScrapeTarget> found = {};
  };

  Result<> add_static(StaticTarget entry, const ScrapeSettings& settings);
  std::vector<ScrapeTarget> fixed_targets() const;

  /// What the targets of registered services have in common.
  ScrapeTarget registered_;
  std::chrono::milliseconds keep_down_for_{};
  std::size_t max_targets_ = 0;
  std::vector<ScrapeTarget> fixed_;
  /// By their index in fixed_.
  std::map<std::size_t, DnsTarget> by_dns_;
  std::map<std::string, KnownService> known_;
};

}  // namespace skerry::platform::collector
