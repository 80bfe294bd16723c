// SPDX-License-Identifier: Apache-2.0
//
// Stores OTLP metrics as Prometheus series. docs/reference/collector.md describes the translation.
#pragma once

#include <cstddef>
#include <string>

#include "platform/collector/metrics/delta_totals.h"
#include "platform/collector/metrics/series_store.h"

namespace opentelemetry::proto::collector::metrics::v1 {
class ExportMetricsServiceRequest;
}

namespace skerry::platform::collector {

inline constexpr std::size_t kMaxBucketsPerPoint = 1024;

/// Counts data points. A point is rejected if any of its samples is.
struct OtlpMetricsOutcome {
  std::size_t accepted = 0;
  std::size_t rejected = 0;
  /// The reason for the first rejection.
  std::string message = {};
};

/// Blocks. Fails with UNAVAILABLE if the store cannot be written.
Result<OtlpMetricsOutcome> store_otlp_metrics(
    SeriesStore& store, DeltaTotals& deltas,
    const opentelemetry::proto::collector::metrics::v1::ExportMetricsServiceRequest& request);

}  // namespace skerry::platform::collector
