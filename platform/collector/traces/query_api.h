// SPDX-License-Identifier: Apache-2.0
//
// QueryApi serves Jaeger's HTTP query API from the trace store, for the Jaeger UI, the dashboard and scripts. It also
// serves event lineage:
//
//   GET /api/traces/{id}                     one trace
//   GET /api/traces?service=...              search (store/trace_query.h has the parameters)
//   GET /api/lineage/{id}                    which event caused which in it (lineage/lineage_json.h)
//   GET /api/services
//   GET /api/services/{service}/operations
//   GET /api/operations?service=...&spanKind=...
//   GET /api/dependencies?endTs=...&lookback=...      both in milliseconds
//   GET /api/v3/services, /api/v3/operations, /api/v3/traces, /api/v3/traces/{id}, /api/v3/trace-summaries
//
// It also adds the routes of requests/request_api.h. Files are read on the blocking pool, by a few
// queries at a time. Responses, including errors, use Jaeger's JSON format.
#pragma once

#include "platform/collector/traces/store/trace_store.h"
#include "skerry/async/task.h"
#include "skerry/http/message.h"
#include "skerry/http/routes.h"
#include "skerry/resilience/bulkhead.h"

namespace skerry::platform::collector {

/// Each running query may hold kMaxSpansPerSearch spans in memory. Queries beyond the queue are refused.
inline constexpr BulkheadLimits kTraceQueryLimits{.running = 4, .waiting = 128};

class QueryApi {
 public:
  /// `store` must outlive the api and every request.
  explicit QueryApi(const TraceStore& store) : store_(store) {}

  /// Adds the routes, which this object must outlive. Precondition: none is registered yet.
  void add_routes(http::Routes& routes) const;

 private:
  Task<http::Response> trace(http::Request request) const;
  Task<http::Response> traces(http::Request request) const;
  Task<http::Response> lineage(http::Request request) const;
  Task<http::Response> services(http::Request request) const;
  Task<http::Response> operation_names(http::Request request) const;
  Task<http::Response> operations(http::Request request) const;
  Task<http::Response> dependencies(http::Request request) const;
  Task<http::Response> services_v3(http::Request request) const;
  Task<http::Response> operations_v3(http::Request request) const;
  Task<http::Response> trace_v3(http::Request request) const;
  Task<http::Response> search_v3(http::Request request) const;

  const TraceStore& store_;
  mutable Bulkhead queries_{kTraceQueryLimits};
};

}  // namespace skerry::platform::collector
