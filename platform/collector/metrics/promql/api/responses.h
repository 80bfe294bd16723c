// SPDX-License-Identifier: Apache-2.0
//
// The JSON bodies of Prometheus's query API.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "platform/collector/metrics/promql/engine.h"

namespace skerry::platform::collector::promql {

inline constexpr std::string_view kTruncatedWarning = "results truncated due to limit";

/// The text of a result takes more memory than the result, so it is written in parts.
class QueryJson {
 public:
  /// `time` is the time of a string result.
  QueryJson(QueryResult result, Timestamp time) : result_(std::move(result)), time_(time) {}

  /// Returns at least `min_bytes`, unless it is the last part. Precondition: !is_complete().
  std::string next_part(std::size_t min_bytes);
  bool is_complete() const { return is_complete_; }

 private:
  std::string opening() const;
  void append_series(std::string& out, std::size_t min_bytes);
  std::string closing() const;

  QueryResult result_;
  Timestamp time_;
  bool has_begun_ = false;
  bool is_complete_ = false;
  /// What to write next.
  std::size_t series_ = 0;
  std::size_t sample_ = 0;
};

/// The start of a body, and what writes the rest of it.
struct ApiAnswer {
  std::string text;
  std::optional<QueryJson> rest = {};
};

/// What an item takes in a set and in a body that is not written in parts, whose text may have just doubled.
std::size_t listed_bytes(std::string_view text);
std::size_t listed_bytes(const Labels& labels);

std::string list_json(const std::set<std::string>& names, bool truncated);
std::string list_json(const std::set<Labels>& series, bool truncated);
std::string exemplars_json(const std::map<Labels, std::vector<Exemplar>>& exemplars);
std::string metadata_json(const std::map<std::string, std::vector<MetricMetadata>>& metadata);
std::string build_info_json();
std::string error_json(std::string_view type, std::string_view message);

}  // namespace skerry::platform::collector::promql
