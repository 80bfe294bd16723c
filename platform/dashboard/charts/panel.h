// SPDX-License-Identifier: Apache-2.0
//
// A Panel says what a chart shows: a metric and how to look at it, or PromQL. This file turns it into queries. Pure.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::platform::dashboard {

/// Stands for a window that suits the chart's step, as in Grafana.
inline constexpr std::string_view kRateInterval = "$__rate_interval";

/// Has either `metric` or `query`.
struct Panel {
  std::optional<std::string> title = {};
  std::optional<std::string> metric = {};
  /// One of the metric's `views`; by default the first.
  std::optional<std::string> view = {};
  /// The labels by which the metric is split.
  std::optional<std::vector<std::string>> by = {};
  /// Each is NAME=VALUE, NAME!=VALUE, NAME=~REGEX or NAME!~REGEX.
  std::optional<std::vector<std::string>> where = {};
  std::optional<std::string> query = {};
  /// "seconds", "bytes", "ratio", or any text that follows the number. By default, what the metric's name says.
  std::optional<std::string> unit = {};

  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(Panel, (), (title, metric, view, by, where, query, unit))

struct MetricInfo {
  std::string name;
  /// "counter", "gauge" or "histogram".
  std::string type = {};
  std::string help = {};
  std::vector<std::string> views = {};
  /// Which forms of a histogram are stored: the series NAME_bucket, or a native one.
  bool classic = false;
  bool native = false;
};
BOOST_DESCRIBE_STRUCT(MetricInfo, (), (name, type, help, views, classic, native))

struct MetricMetadata {
  std::string type;
  std::string help = {};
};
BOOST_DESCRIBE_STRUCT(MetricMetadata, (), (type, help))

using MetadataByName = std::map<std::string, std::vector<MetricMetadata>>;

/// The metrics to which series of these names belong, by name. Without metadata, the name decides the type.
std::vector<MetricInfo> metrics_of(const std::set<std::string>& names, const MetadataByName& metadata);

struct PanelQueries {
  struct Line {
    /// "p99" if a panel has several queries, and otherwise empty.
    std::string name;
    std::string expression;
  };
  std::vector<Line> lines;
  std::string view = {};
  std::string unit = {};
  /// Selects the series whose exemplars belong on the chart, or is empty.
  std::string exemplars = {};
};

/// Precondition: the panel is valid, and `metric` describes its metric. INVALID_ARGUMENT for an unknown view.
/// With a `step` that spans several scrapes, a gauge shows the extreme of each step.
Result<PanelQueries> queries_of(const Panel& panel, const MetricInfo& metric, std::chrono::seconds step = {});

/// PromQL for the series of this name that meet the conditions, which must be valid.
std::string selector_of(std::string_view name, const std::vector<std::string>& where);

}  // namespace skerry::platform::dashboard
