// SPDX-License-Identifier: Apache-2.0
//
// Server telemetry, following the OpenTelemetry HTTP conventions: one span per request, as a child of the caller's; the
// histogram http.server.request.duration (http_server_request_duration_seconds in Prometheus) by method, route and
// status; a gauge of the requests in flight; and a counter of limit hits. Apart from the gauge, gRPC calls are recorded
// by skerry/grpc, which knows their names and codes.
#pragma once

#include <chrono>
#include <exception>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "skerry/async/internal/request_label.h"
#include "skerry/base/clock.h"
#include "skerry/http/message.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/metrics.h"
#include "skerry/telemetry/span.h"

namespace skerry::http::internal {

/// The telemetry of one server on one worker, which must not outlive the Telemetry.
class ServerTelemetry {
 public:
  explicit ServerTelemetry(telemetry::Telemetry& telemetry);

  telemetry::Telemetry& telemetry() { return telemetry_; }
  /// Counts a request. `method` comes from `method_label`; `status` is 0 if no response was sent.
  void observe(std::string_view method, std::string_view route, int status, std::chrono::nanoseconds duration);
  telemetry::Gauge& active_requests() { return active_requests_; }
  /// Counts an exceeded limit (skerry/http/limit.h).
  void count_limit(std::string_view limit) { limits_.with({limit}).increment(); }
  /// Counts the limit named by the error. Returns the error without the limit name, so that it is not counted again
  /// when it becomes a response.
  Error count_limit_of(const Error& error);

 private:
  struct Series {
    std::string method;
    std::string route;
    int status;
  };
  struct SeriesView {
    std::string_view method;
    std::string_view route;
    int status;
    SeriesView(std::string_view by_method, std::string_view by_route, int by_status)
        : method(by_method), route(by_route), status(by_status) {}
    SeriesView(const Series& series) : method(series.method), route(series.route), status(series.status) {}
    friend bool operator==(const SeriesView&, const SeriesView&) = default;
  };
  struct SeriesHash {
    using is_transparent = void;
    std::size_t operator()(SeriesView series) const;
  };
  struct SeriesEqual {
    using is_transparent = void;
    bool operator()(SeriesView a, SeriesView b) const { return a == b; }
  };

  telemetry::Telemetry& telemetry_;
  telemetry::HistogramFamily durations_;
  telemetry::CounterFamily limits_;
  telemetry::Gauge active_requests_;
  /// Cached handles, because a registry lookup takes a lock.
  std::unordered_map<Series, telemetry::Histogram, SeriesHash, SeriesEqual> known_;
};

/// The counters of http_server_limits_total, by `limit`.
telemetry::CounterFamily limit_counters(telemetry::Metrics& metrics);

/// The method label for spans and metrics. Unregistered methods become "_OTHER" to bound cardinality.
std::string_view method_label(std::string_view method);

/// One request from its head to the end of its response. Lives in the frame of the task that serves it, and makes its
/// span and the caller's baggage current there.
class RequestRecord {
 public:
  /// Captures the request's attributes and observes its route. Must outlive the handler's task.
  RequestRecord(ServerTelemetry& server, Request& request);
  ~RequestRecord();
  RequestRecord(const RequestRecord&) = delete;
  RequestRecord& operator=(const RequestRecord&) = delete;

  /// Records an exception thrown by the handler.
  void record_panic(const std::exception_ptr& caught);
  /// Records the outgoing response and adds the trace ID to it.
  void set_response(Response& response);
  /// Records a failure after the head, in the body or the upgraded protocol.
  void set_failure(const Error& why) {
    if (span_) span_->fail(why);
  }

 private:
  void finish_span();

  ServerTelemetry& server_;
  const std::chrono::steady_clock::time_point start_ = steady_now();
  const std::string_view method_;
  const Version version_;
  std::string route_;
  /// Stored only if the span is recorded.
  std::string path_;
  std::string peer_;
  int status_ = 0;
  bool is_recorded_ = true;
  bool is_active_ = true;
  std::optional<skerry::internal::RequestLabel> label_;
  std::optional<telemetry::BaggageGuard> baggage_;
  std::optional<telemetry::Span> span_;
};

/// Builds the response for a request rejected before reaching a handler.
Response refusal_response(ServerTelemetry& server, const Error& error);

}  // namespace skerry::http::internal
