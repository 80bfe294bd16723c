// SPDX-License-Identifier: Apache-2.0
//
// Analysis connects the analyses to the collector: it derives metrics from arriving spans, records anomalies, and
// serves /api/analysis and Jaeger's /api/metrics.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "platform/collector/metrics/series_store.h"
#include "platform/collector/trace_settings.h"
#include "platform/collector/traces/store/trace_store.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/http/routes.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::collector {

class LogStore;
class SpanMetrics;
class SymptomFinder;
struct AnalysisRequest;

/// Further requests wait, because each may hold thousands of traces in memory.
inline constexpr std::size_t kMaxConcurrentAnalyses = 2;

/// The stores must outlive the Analysis.
struct AnalysisStores {
  const TraceStore& traces;
  SeriesStore& series;
  /// May be null.
  const LogStore* logs = nullptr;
};

class Analysis {
 public:
  /// A symptom lasts once it has gone on for `lasting_time`.
  Analysis(AnalysisStores stores, AnalysisSettings settings, std::chrono::milliseconds lasting_time,
           std::chrono::milliseconds scrape_interval);
  ~Analysis();

  /// This object must outlive the routes.
  void add_routes(http::Routes& routes);
  /// Measures spans that have been stored. Thread-safe.
  void observe(const OtlpTraceRequest& request);

  /// These two run until they are cancelled or the series store fails, unless the settings turn them off.
  Task<> keep_writing_span_metrics();
  Task<> keep_recording_anomalies();
  Task<> write_span_metrics();

 private:
  using Endpoint = Result<std::string> (*)(const AnalysisRequest&);
  Task<std::string> answer(http::Request request, Endpoint endpoint);
  Task<http::Response> serve(http::Request request, Endpoint endpoint);
  Task<http::Response> serve_symptoms();
  Task<http::Response> serve_jaeger(http::Request request, Endpoint endpoint);

  const AnalysisStores stores_;
  const AnalysisSettings settings_;
  const std::chrono::milliseconds scrape_interval_;
  const std::unique_ptr<SpanMetrics> span_metrics_;
  const std::unique_ptr<SymptomFinder> symptoms_;
  Semaphore slots_{kMaxConcurrentAnalyses};
  std::vector<telemetry::MetricCallback> metrics_;
};

}  // namespace skerry::platform::collector
