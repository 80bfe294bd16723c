// SPDX-License-Identifier: Apache-2.0
//
// Relay is what both directions of the sidecar share: it passes a request on over HTTP/1.1, or a gRPC call over HTTP/2,
// streams both bodies, and measures the time until the response starts.
#pragma once

#include <cstddef>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "skerry/http/client.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/metrics.h"
#include "skerry/telemetry/span.h"

namespace skerry::platform {

/// Like telemetry::AttachTelemetry, but the current span stays the parent of what follows.
class [[nodiscard]] SwitchTelemetry {
 public:
  explicit SwitchTelemetry(telemetry::Telemetry& telemetry) : value_(telemetry) {
    value_.trace.span = telemetry::current_span();
    value_.enter();
  }

 private:
  telemetry::internal::TraceValue value_;
};

bool is_grpc_request(const http::RequestHead& request);

/// The response's status. For a gRPC call that has already failed, the HTTP equivalent of its code.
int outcome_status(const Result<http::Response>& response);

/// Thread-safe.
class Relay {
 public:
  using Forward = std::function<Task<http::Response>(http::Request)>;

  /// `kind` is kServer for requests to the program and kClient for its calls.
  Relay(http::ClientOptions options, telemetry::Telemetry& telemetry, telemetry::SpanKind kind);

  /// Runs `forward`, counts the outcome under `peer`, and gives a gRPC call a span and its errors a grpc-status.
  Task<http::Response> observe(http::Request request, std::string peer, Forward forward);
  /// Sends the request to `endpoint`, or else to its authority.
  Task<http::Response> send(http::Request request, std::optional<net::HostPort> endpoint);

  http::Client& http1() { return http1_; }
  http::Client& http2() { return http2_; }

 private:
  bool has_own_series(const std::string& peer, bool has_answered);
  Task<http::Response> open_websocket(http::RequestHead head, std::optional<net::HostPort> endpoint);

  const telemetry::SpanKind kind_;
  const telemetry::HistogramFamily durations_;
  http::Client http1_;
  http::Client http2_;
  std::mutex mutex_;
  std::set<std::string> labelled_peers_;
  /// How many of those had not answered when they got their label.
  std::size_t unreached_peers_ = 0;
};

}  // namespace skerry::platform
