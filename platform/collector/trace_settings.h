// SPDX-License-Identifier: Apache-2.0
//
// The settings under `telemetry.traces` and `telemetry.analysis`. docs/reference/collector.md is the reference.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "platform/collector/limits.h"
#include "platform/settings/setting_types.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

/// One service's exceptions from the general limits.
struct ServiceTraceSettings {
  std::optional<std::chrono::milliseconds> retention = {};
  std::optional<ByteSize> quota = {};

  void declare(Fields& fields);
};

/// What is not set keeps its value in TraceStoreOptions.
struct TraceSettings {
  std::optional<std::chrono::milliseconds> retention = {};
  std::optional<ByteSize> quota = {};
  std::optional<ByteSize> total_quota = {};
  std::optional<ByteSize> min_free_space = {};
  std::optional<std::size_t> max_services = {};
  std::map<std::string, ServiceTraceSettings> services = {};
  std::optional<std::size_t> max_spans_per_trace = {};
  std::optional<ByteSize> max_span_size = {};

  void declare(Fields& fields);
  TraceStoreOptions applied_to(TraceStoreOptions options) const;
};

struct SpanMetricsSettings {
  bool enabled = true;
  std::chrono::milliseconds interval = std::chrono::seconds(15);
  /// The series of an operation or an edge end after this long without a span.
  std::chrono::milliseconds idle_timeout = std::chrono::minutes(15);
  /// Combinations of span name, kind and status per service. Further span names are counted as "other".
  std::size_t max_operations = 250;
  /// Of all services, and the edges of the service graph. Beyond them, only `kept_services` get further ones.
  std::size_t max_total_operations = 5'000;
  std::size_t max_edges = 1'000;
  /// A client's further virtual nodes and databases are counted as "other".
  std::size_t max_peers = 50;
  /// Each duration also gets a series of native histograms.
  bool native_histograms = false;
  /// From the `services` section.
  std::set<std::string, std::less<>> kept_services = {};

  void declare(Fields& fields);
  Result<> validate() const;
};

struct AnomalySettings {
  /// Whether the highest scores of each window are recorded as annotations.
  bool annotate = true;
  /// A window is compared with the windows of the same length in the baseline before it.
  std::chrono::milliseconds window = std::chrono::minutes(2);
  std::optional<std::chrono::milliseconds> baseline = {};

  void declare(Fields& fields);
  Result<> validate() const;
};

struct AnalysisSettings {
  SpanMetricsSettings span_metrics = {};
  AnomalySettings anomalies = {};

  void declare(Fields& fields);
};

/// The lengths of a baseline, in windows.
inline constexpr int kMinBaselineWindows = 5;
inline constexpr int kDefaultBaselineWindows = 30;
inline constexpr int kMaxBaselineWindows = 120;

}  // namespace skerry::platform::collector
