// SPDX-License-Identifier: Apache-2.0
//
// Transport: how an export request reaches a collector. The exporter batches, retries and counts; a transport sends one
// request and says what became of it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/otlp/convert.h"

namespace skerry::otlp {

/// The collector has the request; a part of it may have been refused for good (OTLP's partial success).
struct SendOutcome {
  std::int64_t rejected = 0;
  std::string message;
};

/// How a network transport sends each request.
struct RequestOptions {
  /// HTTP headers or gRPC metadata. May contain secrets.
  std::vector<std::pair<std::string, std::string>> headers = {};
  bool gzip = false;
  /// HTTP only: the whole path. Empty: the endpoint's base path followed by /v1/traces, /v1/metrics or /v1/logs.
  std::string path = {};
};

/// Used by one task for each kind of request at a time. The requests are shared so that they can be sent again.
class Transport {
 public:
  virtual ~Transport() = default;
  virtual Task<SendOutcome> send_traces(std::shared_ptr<const TraceRequest> request) = 0;
  virtual Task<SendOutcome> send_metrics(std::shared_ptr<const MetricsRequest> request) = 0;
  virtual Task<SendOutcome> send_logs(std::shared_ptr<const LogsRequest> request) = 0;
};

/// True for failures after which the same request may be sent again: those of the table in OTLP's specification,
/// section "Failures". RESOURCE_EXHAUSTED is one only where the collector said when to come back
/// (skerry/resilience/retry_after.h).
bool may_be_sent_again(const Error& error);

}  // namespace skerry::otlp
