// SPDX-License-Identifier: Apache-2.0
//
// The endpoints of Prometheus's query API as plain functions from parameters to a JSON body. They block on the storage.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/metrics/promql/api/responses.h"
#include "platform/collector/metrics/promql/engine.h"
#include "skerry/http/uri.h"

namespace skerry::platform::collector::promql {

struct ApiCall {
  const SeriesStorage& storage;
  http::Query parameters;
  /// From the path of /api/v1/label/{name}/values.
  std::string label_name;
  Timestamp now = 0;
  QueryOptions options;
};

/// Reads a positive duration or number of seconds. Returns `otherwise` if the parameter is missing or empty.
Result<std::chrono::milliseconds> duration_parameter(const ApiCall& call, std::string_view name,
                                                     std::chrono::milliseconds otherwise);

struct DeletionRequest {
  std::vector<std::vector<Matcher>> selectors;
  TimeRange range;
};
Result<DeletionRequest> deletion_request(const ApiCall& call);

Result<ApiAnswer> answer_query(const ApiCall& call);
Result<ApiAnswer> answer_query_range(const ApiCall& call);
Result<ApiAnswer> answer_exemplars(const ApiCall& call);
Result<ApiAnswer> answer_series(const ApiCall& call);
Result<ApiAnswer> answer_label_names(const ApiCall& call);
Result<ApiAnswer> answer_label_values(const ApiCall& call);
Result<ApiAnswer> answer_metadata(const ApiCall& call);

}  // namespace skerry::platform::collector::promql
