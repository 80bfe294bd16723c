// SPDX-License-Identifier: Apache-2.0
//
// The endpoints under /api/analysis (docs/reference/collector.md). Each reads its parameters and returns
// JSON, or fails with INVALID_ARGUMENT or NOT_FOUND. They read from disk, so tasks call them through blocking().
#pragma once

#include <string>

#include "platform/collector/metrics/series_storage.h"
#include "platform/collector/trace_settings.h"
#include "platform/collector/traces/store/trace_store.h"
#include "skerry/base/result.h"
#include "skerry/http/uri.h"

namespace skerry::platform::collector {

class LogStore;

struct AnalysisRequest {
  const TraceStore& traces;
  const SeriesStorage& series;
  /// May be null.
  const LogStore* logs = nullptr;
  AnomalySettings anomalies = {};
  http::Query query = {};
  Timestamp now = 0;
};

using AnalysisEndpoint = Result<std::string> (*)(const AnalysisRequest&);

Result<std::string> operations_endpoint(const AnalysisRequest& request);
Result<std::string> graph_endpoint(const AnalysisRequest& request);
Result<std::string> critical_path_endpoint(const AnalysisRequest& request);
Result<std::string> releases_endpoint(const AnalysisRequest& request);
Result<std::string> compare_endpoint(const AnalysisRequest& request);
Result<std::string> anomalies_endpoint(const AnalysisRequest& request);
Result<std::string> annotations_endpoint(const AnalysisRequest& request);

}  // namespace skerry::platform::collector
