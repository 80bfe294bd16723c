// SPDX-License-Identifier: Apache-2.0
//
// Transport is the interface that delivers export requests to a collector. A transport sends one request and returns
// the outcome; batching, retries and counting are the exporter's job.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/otlp/convert.h"

namespace skerry::otlp {

/// The outcome of a delivered request. The collector may have rejected some items permanently (OTLP partial success).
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

/// At most one request per signal is in flight at a time. Requests are shared pointers so that they can be retried.
class Transport {
 public:
  virtual ~Transport() = default;
  virtual Task<SendOutcome> send_traces(std::shared_ptr<const TraceRequest> request) = 0;
  virtual Task<SendOutcome> send_metrics(std::shared_ptr<const MetricsRequest> request) = 0;
  virtual Task<SendOutcome> send_logs(std::shared_ptr<const LogsRequest> request) = 0;
};

/// Whether the error is retryable according to the "Failures" section of the OTLP specification. RESOURCE_EXHAUSTED is
/// retryable only if the collector sent a retry delay (skerry/resilience/retry_after.h).
bool may_be_sent_again(const Error& error);

}  // namespace skerry::otlp
