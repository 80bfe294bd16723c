// SPDX-License-Identifier: Apache-2.0
//
// OtlpReceiver accepts spans over OTLP/gRPC and OTLP/HTTP and writes them to the trace store. A successful response
// means that the spans survive a process crash. Only traces are supported; other signals get UNIMPLEMENTED or 404.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "platform/collector/limits.h"
#include "platform/collector/otlp/otlp_decode.h"
#include "platform/collector/store/trace_store.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/grpc/server.h"
#include "skerry/http/message.h"

namespace skerry::platform::collector {

class OtlpReceiver {
 public:
  /// `store` must outlive the receiver and every request.
  explicit OtlpReceiver(TraceStore& store, OtlpReceiverOptions options = {});

  /// Handles gRPC and `POST /v1/traces`, in protobuf or JSON, with or without gzip.
  Task<http::Response> handle(http::Request request);

  /// The number of requests rejected because the receiver was busy. Thread-safe.
  std::uint64_t refused() const { return refused_.load(std::memory_order_relaxed); }

 private:
  class Slot;
  class TraceReceiver;
  Task<http::Response> handle_http(http::Request request);
  Task<http::Response> receive(http::Request request, OtlpEncoding encoding);

  TraceStore& store_;
  Semaphore slots_;
  std::atomic<std::uint64_t> refused_{0};
  grpc::Server grpc_;
};

}  // namespace skerry::platform::collector
