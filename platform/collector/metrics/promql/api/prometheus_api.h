// SPDX-License-Identifier: Apache-2.0
//
// PrometheusApi serves the endpoints for queries and deletions of Prometheus's HTTP API, with the same parameters,
// envelope and status codes. docs/reference/collector.md lists them. Queries run on the blocking pool, a
// limited number at a time, and stop when their client disconnects.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "platform/collector/metrics/series_storage.h"
#include "platform/collector/query_settings.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/http/routes.h"

namespace skerry::platform::collector::promql {

struct ApiAnswer;
struct ApiCall;

class PrometheusApi {
 public:
  /// Deletes the samples within the range of the series that satisfy any selector, and returns their number. May block.
  using Deleter =
      std::function<Result<std::uint64_t>(std::span<const std::vector<Matcher>> selectors, TimeRange range)>;

  /// `storage` must outlive this object and every request. Without `deleter`, requests to delete series are refused.
  PrometheusApi(const SeriesStorage& storage, QuerySettings settings, Deleter deleter = nullptr);

  /// Adds the routes, which this object must outlive.
  void add_routes(http::Routes& routes);

 private:
  using Endpoint = Result<ApiAnswer> (*)(const ApiCall&);

  Task<http::Response> handle(Endpoint endpoint, http::Request request);
  Task<ApiAnswer> answer(Endpoint endpoint, http::Request request);
  Task<ApiAnswer> run_in_turn(Endpoint endpoint, ApiCall& call);
  Task<http::Response> administer(bool deletes, http::Request request);
  Task<std::uint64_t> delete_series(http::Request request);

  const SeriesStorage& storage_;
  const QuerySettings settings_;
  const Deleter deleter_;
  Semaphore deletion_turn_{1};
  Semaphore turns_;
  /// Running and waiting requests.
  std::atomic<std::size_t> admitted_ = 0;
};

}  // namespace skerry::platform::collector::promql
