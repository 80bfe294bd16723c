// SPDX-License-Identifier: Apache-2.0
//
// The response bodies of Loki's query API.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/logs/loki/log_metrics.h"
#include "platform/collector/logs/loki/log_pipeline.h"
#include "skerry/base/json_writer.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

/// A response ends early, with a warning, at this size of its lines and labels.
inline constexpr std::size_t kMaxLokiStreamsBytes = 64 * 1024 * 1024;
inline constexpr std::size_t kMaxLokiMetricsBytes = 128 * 1024 * 1024;

/// Collects lines as the streams of a response.
class LokiStreams {
 public:
  /// With `categorized`, which Grafana asks for, each entry has its structured metadata and parsed labels apart from
  /// its stream's labels. Otherwise all are labels of the stream. `pipeline` must outlive this object.
  LokiStreams(const LogPipeline& pipeline, bool categorized) : pipeline_(pipeline), categorized_(categorized) {}

  void add(const LogLine& line);
  std::size_t lines() const { return lines_; }
  std::size_t bytes() const { return bytes_; }
  /// The response to a query. In this and the following functions, `warning` may be empty.
  std::string query_json(std::string_view warning) const;
  /// Returns one message of the tail WebSocket, and forgets its lines.
  std::string take_tail_json();

 private:
  void write(JsonWriter& json) const;

  const LogPipeline& pipeline_;
  const bool categorized_;
  /// The entries of each stream by its labels, both as JSON.
  std::map<std::string, std::vector<std::string>> streams_;
  std::size_t lines_ = 0;
  std::size_t bytes_ = 0;
};

/// A vector if `instant`, otherwise a matrix. Fails with INVALID_ARGUMENT beyond kMaxLokiMetricsBytes.
Result<std::string> loki_metrics_json(const std::vector<promql::Series>& series, const LogSteps& steps, bool instant);
std::string loki_list_json(const std::set<std::string>& texts, std::string_view warning = {});
std::string loki_series_json(const std::set<LokiLabels>& streams, std::string_view warning);
/// Describes the structured metadata of the lines, and the labels that the json and logfmt stages would add.
std::string loki_detected_fields_json(const std::vector<LogLine>& lines, std::size_t limit);

}  // namespace skerry::platform::collector
