// SPDX-License-Identifier: Apache-2.0
//
// MetricsService connects the series store to the collector: its HTTP routes, its upkeep, its own metrics and its logs.
//
//   POST /api/v1/write          Prometheus remote write 1.0 and 2.0
//   GET  /api/v1/status/tsdb    the metrics, labels and services with the most series
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <span>
#include <vector>

#include "platform/collector/metrics/delta_totals.h"
#include "platform/collector/metrics/series_store.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/http/routes.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::collector {

/// Further remote writes get 503, which senders retry.
inline constexpr std::size_t kMaxRemoteWritesInProgress = 8;

class MetricsService {
 public:
  /// Registers its metrics with the caller's telemetry.
  static Task<std::unique_ptr<MetricsService>> open(std::filesystem::path directory, MetricsSettings settings,
                                                    SeriesStoreOptions options);

  SeriesStore& store() { return *store_; }
  DeltaTotals& deltas() { return *deltas_; }
  /// Blocks. Like SeriesStore::delete_series(), and returns the number of samples. Series of deltas start at zero
  /// again.
  Result<std::uint64_t> delete_series(std::span<const std::vector<Matcher>> selectors, TimeRange range);
  /// This object must outlive the routes.
  void add_routes(http::Routes& routes);
  /// Maintains the store until cancelled.
  Task<> run();
  Task<> close();

 private:
  void register_metrics(telemetry::Metrics& metrics);
  Task<http::Response> remote_write(http::Request request);
  Task<http::Response> cardinality(http::Request request);
  /// Returns whether there were any.
  bool log_problems();

  disk::PosixDisk disk_;
  std::unique_ptr<SeriesStore> store_;
  std::unique_ptr<DeltaTotals> deltas_;
  Semaphore write_slots_{kMaxRemoteWritesInProgress};
  std::vector<telemetry::MetricCallback> metrics_;
};

}  // namespace skerry::platform::collector
